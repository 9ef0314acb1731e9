// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.records.fetch.StoredBatch;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reader of {@code __groups} for the checks of a simulation. */
public final class StoredGroups {
    private StoredGroups() {}

    public static int partitionOf(String groupId) {
        return GroupTopic.partitionOf(groupId);
    }

    /** Returns the records of the batch at an offset, or empty if this replica cannot read them. */
    public static Optional<List<GroupRecord>> batchAt(PartitionLog log, long offset) {
        try {
            if (!(log.read(offset, log.highWatermark(), 1) instanceof LogSlice slice)) {
                return Optional.empty();
            }
            try (slice) {
                Optional<StoredBatch> batch =
                        slice.bytes() == 0
                                ? Optional.empty()
                                : StoredBatch.open(slice.copy(), 0, log.partition());
                return batch.isEmpty() ? Optional.empty() : Optional.of(records(batch.get()));
            }
        } catch (IOException e) {
            return Optional.empty(); // the disk is damaged, or has just lost its power
        }
    }

    private static List<GroupRecord> records(StoredBatch batch) throws IOException {
        List<GroupRecord> records = new ArrayList<>();
        RecordCursor cursor = new RecordCursor(batch.records());
        while (cursor.next()) {
            records.add(
                    GroupRecords.read(cursor.key(), Optional.ofNullable(cursor.value()))
                            .orElseThrow());
        }
        return records;
    }
}
