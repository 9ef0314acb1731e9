// SPDX-License-Identifier: Apache-2.0
/**
 * This package makes the calls of {@code Admin} over gRPC, and converts their answers. The package
 * is internal.
 */
package io.taffrail.client.control;
