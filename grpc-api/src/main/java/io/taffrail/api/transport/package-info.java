// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the network code that nodes and clients share: socket options, PEM files and TLS
 * contexts, trusted proxies, and downloads with a deadline. It needs grpc-netty on the class path.
 */
package io.taffrail.api.transport;
