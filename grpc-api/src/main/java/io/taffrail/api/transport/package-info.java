// SPDX-License-Identifier: Apache-2.0
/** Network connections, as nodes and clients share them. Needs grpc-netty on the class path. */
package io.taffrail.api.transport;
