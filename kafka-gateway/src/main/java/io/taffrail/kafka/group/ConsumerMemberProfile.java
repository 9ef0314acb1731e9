// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import io.taffrail.model.group.Assignor;
import java.util.Optional;

/**
 * Holds what a member with Kafka's newer consumer protocol (KIP-848) has said about itself in its
 * heartbeats so far.
 *
 * @param rack an empty text if it has none
 * @param rebalanceTimeoutMs time in which it must give up partitions
 */
public record ConsumerMemberProfile(
        String clientId,
        String address,
        String rack,
        int rebalanceTimeoutMs,
        KafkaTopicSubscription subscription,
        Optional<Assignor> assignor) {
    static final ConsumerMemberProfile NONE =
            new ConsumerMemberProfile("", "", "", 0, KafkaTopicSubscription.NONE, Optional.empty());
}
