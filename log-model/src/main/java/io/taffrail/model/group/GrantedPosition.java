// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicPartition;

/**
 * Pairs a consumer group's offset in one partition with the grant under which a member may commit
 * it. The grant is a number that identifies one assignment of the partition to a member.
 *
 * @param grant number of the ownership, which is never reused (G1); 0 if the sender is not a member
 * @param position next record to process
 * @param metadata data of the application, stored with the position
 */
public record GrantedPosition(
        TopicPartition partition, long grant, LogPosition position, String metadata) {
    /** Creates a position without data of the application. */
    public GrantedPosition(TopicPartition partition, long grant, LogPosition position) {
        this(partition, grant, position, "");
    }

    /** Returns another position under the same grant, without data of the application. */
    public GrantedPosition at(LogPosition other) {
        return new GrantedPosition(partition, grant, other);
    }
}
