// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.records.fetch.StoredBatch;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.LogSlice;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.MalformedRecordsException;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Turns a coordinator's changes into record batches for its partition of {@code __groups}, and
 * reads that partition back to rebuild the state of its groups, transactions and queues.
 */
final class GroupLog {
    /** Maximum size of a batch, which the topic's {@code max.message.bytes} allows. */
    static final int MAX_BATCH_BYTES = 4 << 20;

    private static final int MAX_RECORDS_BYTES = MAX_BATCH_BYTES - (4 << 10);
    private static final int READ_BYTES = 1 << 20;

    /**
     * Content of a log.
     *
     * @param writtenMs time of its last record about groups, or 0 without one
     */
    record Content(GroupTable table, long writtenMs, QueueCoordinator.Loader queues) {}

    private GroupLog() {}

    /**
     * Returns the batches for the records of a decision, in their order. There is more than one
     * only if the records exceed the maximum size.
     */
    static List<ProducedBatch> batches(List<GroupRecord> records, long timestampMs) {
        List<ProducedBatch> batches = new ArrayList<>();
        RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
        for (GroupRecord record : records) {
            byte[] key = GroupRecords.key(record);
            byte[] value = GroupRecords.value(record);
            int bytes = key.length + (value == null ? 0 : value.length);
            if (batch.payloadBytes() + bytes > MAX_RECORDS_BYTES && batch.recordCount() > 0) {
                batches.add(batch.build());
                batch.reset();
            }
            batch.append(timestampMs, key, value, List.of());
        }
        if (batch.recordCount() > 0) {
            batches.add(batch.build());
        }
        return batches;
    }

    /**
     * Reads the log from its start to {@code endOffset}, which must be committed. Waits for the
     * disk.
     *
     * <p>Begins again if compaction has changed the log meanwhile. It may have removed the
     * tombstone of a value that was read before, which would bring a deleted key back (G5). Nothing
     * is appended during the read, so the log's size shows such a change. The tombstone horizon
     * does not, because it rises before the segment is replaced.
     *
     * @throws IOException if the log cannot be read, or is damaged
     */
    static Content read(
            PartitionLeader leader, long endOffset, Supplier<QueueCoordinator.Loader> queues)
            throws IOException {
        while (true) {
            long bytes = leader.logBytes(0);
            Content content = readOnce(leader, endOffset, queues.get());
            if (leader.logBytes(0) == bytes) {
                content.queues().complete();
                return content;
            }
            if (leader.ended().isPresent()) { // the log may now grow without end
                throw new IOException(leader.ended().get().summary());
            }
        }
    }

    private static Content readOnce(
            PartitionLeader leader, long endOffset, QueueCoordinator.Loader queues)
            throws IOException {
        Content content = new Content(GroupTable.EMPTY, 0, queues);
        long offset = leader.logStartOffset();
        while (offset < endOffset) {
            LogReadResult result = leader.readVerified(offset, Long.MAX_VALUE, READ_BYTES);
            if (!(result instanceof LogSlice slice)) {
                throw new IOException(
                        "%s cannot be read at offset %d: %s"
                                .formatted(leader.partition(), offset, result));
            }
            try (slice) {
                if (slice.bytes() == 0) {
                    return content; // the rest was compacted away
                }
                content = apply(content, slice.copy(), leader.partition());
                offset = slice.nextOffset();
            }
        }
        return content;
    }

    /** Returns the content after further entries of a partition. */
    static Content apply(Content before, ByteBuffer entries, TopicPartition partition)
            throws IOException {
        GroupTable table = before.table();
        long writtenMs = before.writtenMs();
        int at = 0;
        while (at < entries.limit()) {
            StoredBatch batch =
                    StoredBatch.open(entries, at, partition)
                            .orElseThrow(() ->
                                    new IOException(
                                            "a batch of %s is damaged".formatted(partition)));
            RecordCursor records = new RecordCursor(batch.records());
            try {
                while (records.next()) {
                    Optional<ByteBuffer> value = Optional.ofNullable(records.value());
                    Optional<GroupRecord> record = GroupRecords.read(records.key(), value);
                    if (record.isPresent()) {
                        table = table.apply(record.get());
                        writtenMs =
                                RecordBatchLayout.baseTimestampMs(entries, at)
                                        + records.timestampDeltaMs();
                    } else {
                        before.queues().add(records.key(), value);
                    }
                }
            } catch (MalformedRecordsException e) {
                throw new IOException("a batch of " + partition + " is malformed", e);
            }
            at += batch.entryBytes();
        }
        return new Content(table, writtenMs, before.queues());
    }
}
