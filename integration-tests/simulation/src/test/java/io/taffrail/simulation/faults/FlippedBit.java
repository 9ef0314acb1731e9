// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import io.taffrail.testsupport.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Position in a segment at which a bit was flipped.
 *
 * @param endOffset end of the entry with the bit; once the log starts there, nobody needs the entry
 */
public record FlippedBit(
        SimBroker broker,
        SimulatedDisk disk,
        PartitionLog log,
        Path file,
        int position,
        long endOffset) {
    /** Returns the position for a flip. Call this before flipping the bit. */
    public static FlippedBit in(SimBroker broker, PartitionLog log, Path file, int position) {
        ByteBuffer bytes = ByteBuffer.wrap(broker.disk().contents(file));
        int at = damagedOrAfter(bytes, log.partition(), position);
        long end = at > position ? endBefore(bytes, at) : Long.MAX_VALUE;
        return new FlippedBit(broker, broker.disk(), log, file, position, end);
    }

    /** Returns the position of the first entry that is damaged or starts after {@code position}. */
    private static int damagedOrAfter(ByteBuffer bytes, TopicPartition partition, int position) {
        int at = 0;
        while (at <= position
                && EntryCheck.check(
                                bytes,
                                at,
                                bytes.limit(),
                                partition.topicId(),
                                partition.partition())
                        == EntryCheck.VALID) {
            at += RecordBatchLayout.entryBytes(bytes, at);
        }
        return at;
    }

    private static long endBefore(ByteBuffer bytes, int end) {
        int at = 0;
        while (at + RecordBatchLayout.entryBytes(bytes, at) < end) {
            at += RecordBatchLayout.entryBytes(bytes, at);
        }
        return RecordBatchLayout.endOffset(bytes, at);
    }

    /** Returns whether the log is still damaged there, at an offset that clients can read. */
    public boolean isThere() {
        if (broker.disk() != disk || !disk.hasFile(file) || logStartOffset() >= endOffset) {
            return false;
        }
        ByteBuffer bytes = ByteBuffer.wrap(disk.contents(file));
        return position < bytes.limit()
                && damagedOrAfter(bytes, log.partition(), position) <= position;
    }

    /** Returns the start of the log that is open now. */
    private long logStartOffset() {
        TopicPartition partition = log.partition();
        return broker.broker()
                .flatMap(each -> each.replicas().log(partition.topicId(), partition.partition()))
                .map(PartitionLog::logStartOffset)
                .orElse(0L);
    }

    public boolean isIn(SimBroker other, PartitionEntry entry) {
        return broker == other
                && log.partition().topicId().equals(entry.topicId())
                && log.partition().partition() == entry.partition();
    }

    @Override
    public String toString() {
        return "byte %d of %s in %s on %s"
                .formatted(position, file.getFileName(), log.partition(), broker);
    }
}
