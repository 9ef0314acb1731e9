// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.model.Acks;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.TopicEntry;

/**
 * Validates the fields that several kinds of write request have in common: the topic name and the
 * acks.
 */
final class ProduceRequestChecks {
    private ProduceRequestChecks() {}

    /**
     * Refuses a name that no topic can have, so that the broker does not search for it, and the
     * internal topics, to which only brokers write.
     */
    static void requireTopicName(String field, String topic) throws RefusedException {
        try {
            TopicPartition.requireTopicName(topic);
        } catch (IllegalArgumentException e) {
            throw RefusedException.invalidArgument(
                    field,
                    "must have 1 to 190 characters from a-z A-Z 0-9 . _ -, and not be '.' or '..'");
        }
        if (TopicEntry.isInternal(topic)) {
            throw RefusedException.invalidArgument(
                    field, "names an internal topic, to which only brokers write");
        }
    }

    static Acks acks(String field, io.taffrail.api.v1.Acks acks) throws RefusedException {
        return switch (acks) {
            case ACKS_UNSPECIFIED, ACKS_ALL -> Acks.ALL;
            case ACKS_LEADER -> Acks.LEADER;
            case UNRECOGNIZED ->
                    throw RefusedException.invalidArgument(
                            field, "this broker does not know the value");
        };
    }
}
