// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the types that all parts of Taffrail share: identities, positions, and errors as
 * values. It does no I/O, and uses neither gRPC nor the classes that protobuf generates.
 *
 * <p>It also has the one exponential back-off ({@code Backoff}), and the one way to unwrap the
 * failure of a future ({@code Futures}).
 */
package io.taffrail.model;
