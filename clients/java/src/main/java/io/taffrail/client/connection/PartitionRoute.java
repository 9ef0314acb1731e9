// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.taffrail.model.HostPort;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Names the broker that a client contacts for a partition, with the topic id and leader epoch to
 * send in the request (P14).
 *
 * @param address address of the leader, a follower or a forwarding broker
 * @param topicId topic id, if known
 * @param leaderEpoch newest known leader epoch
 */
public record PartitionRoute(HostPort address, Optional<String> topicId, OptionalInt leaderEpoch) {}
