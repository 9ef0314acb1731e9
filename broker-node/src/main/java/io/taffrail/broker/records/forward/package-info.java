// SPDX-License-Identifier: Apache-2.0
/**
 * This package forwards requests to the brokers that lead their partitions or coordinate their
 * groups, and brings the responses back. A request is forwarded at most once, and batches travel as
 * the bytes that the client sent. {@code ItemsByLeader} splits a request about many partitions into
 * one for each leader.
 *
 * <p>A forwarded request always contains the topic's id, the newest leader epoch that this broker
 * knows, and {@code ROUTING_DIRECT_ONLY}, so that a broker which is not the leader refuses it. This
 * broker never repeats a forwarded write. A read may also go to a follower (P29). A slot never
 * moves from one leader to another: it ends, and the client opens a new one (P14). Credit comes
 * from the client: this broker requests no more from a leader than the client has granted.
 */
package io.taffrail.broker.records.forward;
