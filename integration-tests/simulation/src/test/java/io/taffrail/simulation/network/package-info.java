// SPDX-License-Identifier: Apache-2.0
/**
 * gRPC over a simulated network: the real stubs and services run on {@link
 * io.taffrail.simulation.network.SimChannel} and {@link
 * io.taffrail.simulation.network.SimServerCall}. Every message is marshalled, travels as an event
 * on virtual time, and is parsed at the other end. A connection keeps its order, as TCP does. When
 * it breaks, messages in flight are lost.
 */
package io.taffrail.simulation.network;
