// SPDX-License-Identifier: Apache-2.0
/**
 * Forwarding of requests to the brokers that lead the partitions. Responses take the same way back.
 * A request is forwarded at most once. Batches are forwarded as the bytes that the client sent.
 *
 * <p>A forwarded request always contains the topic's id, the newest leader epoch that this broker
 * knows, and {@code ROUTING_DIRECT_ONLY}, so that a broker which is not the leader refuses it. This
 * broker never repeats a forwarded write. A read may also go to a follower (P29). A slot never
 * moves from one leader to another: it ends, and the client opens a new one (P14). Credit comes
 * from the client: this broker requests no more from a leader than the client has granted.
 */
package io.taffrail.broker.records.forward;
