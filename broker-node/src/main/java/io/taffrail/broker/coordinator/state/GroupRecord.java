// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.Optional;

/**
 * A record in a coordinator's partition of {@code __groups}. It stores the state of a group, of one
 * of its partitions, of a transactional producer (writer), or of offsets that wait for a
 * transaction.
 *
 * <p>Its key is the group id, for {@link OfPartition} with the partition, for {@link OfPending}
 * with the writer, and for {@link OfWriter} the id of the writer. An empty value deletes the key.
 * Only the last record of each key counts (G5).
 */
public sealed interface GroupRecord {
    String groupId();

    record OfGroup(String groupId, Optional<GroupEntry> value) implements GroupRecord {}

    record OfPartition(String groupId, PartitionId partition, Optional<GroupPartitionEntry> value)
            implements GroupRecord {}

    record OfWriter(long writerId, Optional<WriterEntry> value) implements GroupRecord {
        /** Returns the group, or an empty text if the record deletes the writer. */
        @Override
        public String groupId() {
            return value.map(writer -> writer.terms().groupId()).orElse("");
        }

        @Override
        public Object key() {
            return writerId;
        }
    }

    record OfPending(String groupId, long writerId, Optional<PendingOffsets> value)
            implements GroupRecord {
        @Override
        public Object key() {
            return new OfPending(groupId, writerId, Optional.empty());
        }
    }

    /** Returns the key, for comparisons. */
    default Object key() {
        return this instanceof OfPartition claim
                ? new OfPartition(groupId(), claim.partition(), Optional.empty())
                : groupId();
    }
}
