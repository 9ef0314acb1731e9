// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Parts of a stored entry in which a test changes one bit. */
public enum EntryDamage {
    ENTRY_TAG(RecordBatchLayout.ENTRY_TAG_POSITION, 1),
    LENGTH(RecordBatchLayout.LENGTH_POSITION, 1),
    BASE_OFFSET(RecordBatchLayout.BASE_OFFSET_POSITION, 2),
    LEADER_EPOCH(RecordBatchLayout.LEADER_EPOCH_POSITION, 1),
    APPEND_TIME(RecordBatchLayout.APPEND_TIME_POSITION, 1),
    CRC(RecordBatchLayout.CRC_POSITION, 1),
    PLACEMENT_CRC(RecordBatchLayout.PLACEMENT_CRC_POSITION, 1),
    COMPRESSION(RecordBatchLayout.COMPRESSION_POSITION, 2),
    FLAGS(RecordBatchLayout.FLAGS_POSITION, 4),
    LAST_OFFSET_DELTA(RecordBatchLayout.LAST_OFFSET_DELTA_POSITION, 1),
    RECORD_COUNT(RecordBatchLayout.RECORD_COUNT_POSITION, 1),
    BASE_TIMESTAMP(RecordBatchLayout.BASE_TIMESTAMP_POSITION, 1),
    MAX_TIMESTAMP(RecordBatchLayout.MAX_TIMESTAMP_POSITION, 16),
    PRODUCER_ID(RecordBatchLayout.PRODUCER_ID_POSITION, 1),
    PRODUCER_EPOCH(RecordBatchLayout.PRODUCER_EPOCH_POSITION, 1),
    BASE_SEQUENCE(RecordBatchLayout.BASE_SEQUENCE_POSITION, 1),
    RECORDS_LENGTH(RecordBatchLayout.RECORDS_LENGTH_POSITION, 1),
    /** Makes the batch look as if it had no checksum. */
    CRC_TAG(RecordBatchLayout.CRC_POSITION - 1, 8),
    /** Needs a first record without a key, whose value has at least 8 bytes. */
    VALUE(RecordBatchLayout.RECORDS_POSITION + 10, 1);

    private final int position;
    private final int bit;

    EntryDamage(int position, int bit) {
        this.position = position;
        this.bit = bit;
    }

    /** Changes an entry of the log's first segment. The first entry has the index 0. */
    public void inLog(Path logDirectory, int index) throws IOException {
        Path segment = logDirectory.resolve("00000000000000000000.log");
        ByteBuffer entries = ByteBuffer.wrap(Files.readAllBytes(segment));
        int at = 0;
        for (int i = 0; i < index; i++) {
            at += RecordBatchLayout.entryBytes(entries, at);
        }
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek((long) at + position);
            file.write(entries.get(at + position) ^ bit);
        }
    }

    /** Changes an entry of a topic's partition 0 in the data directory of a node. */
    public void inNode(Path data, String topic, int index) throws IOException {
        try (Stream<Path> logs = Files.list(data.resolve("logs"))) {
            inLog(
                    logs.filter(log -> log.getFileName().toString().startsWith(topic + "-0."))
                            .findFirst()
                            .orElseThrow(),
                    index);
        }
    }
}
