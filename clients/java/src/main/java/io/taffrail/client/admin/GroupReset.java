// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.StartFrom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Request to set the committed positions of a consumer group.
 *
 * @param topic topic to reset; empty resets all topics that the group reads
 * @param partitions partitions of {@code topic}; empty resets all
 * @param to new position; empty if {@code age} is present
 * @param age age of the first record to read, by the broker's clock
 * @param validateOnly whether to return the result without changing anything
 */
public record GroupReset(
        String groupId,
        String topic,
        List<Integer> partitions,
        Optional<StartFrom> to,
        Optional<Duration> age,
        boolean validateOnly) {
    public GroupReset {
        partitions = List.copyOf(partitions);
        if (to.isPresent() == age.isPresent()) {
            throw new IllegalArgumentException("either a position or an age must be given");
        }
    }

    /** Returns a request that sets all positions of a group. */
    public static GroupReset to(String groupId, StartFrom position) {
        return new GroupReset(
                groupId, "", List.of(), Optional.of(position), Optional.empty(), false);
    }

    /** Returns a request that makes a group read all records again that are at most this old. */
    public static GroupReset by(String groupId, Duration age) {
        return new GroupReset(groupId, "", List.of(), Optional.empty(), Optional.of(age), false);
    }

    /** Returns a copy for one topic, or some of its partitions. An empty list means all. */
    public GroupReset withTopic(String only, List<Integer> onlyPartitions) {
        return new GroupReset(groupId, only, onlyPartitions, to, age, validateOnly);
    }

    /** Returns a copy that changes nothing, if {@code only} is true. */
    public GroupReset withValidateOnly(boolean only) {
        return new GroupReset(groupId, topic, partitions, to, age, only);
    }
}
