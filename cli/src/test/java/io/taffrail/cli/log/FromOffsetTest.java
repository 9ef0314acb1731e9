// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Cli;
import io.taffrail.logstore.LogDirectories;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.segment.SegmentContext;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that {@code log cat} and {@code log dump} fail if they cannot read a record from {@code
 * --from} on, and succeed behind the fault.
 */
class FromOffsetTest {
    private static final int RECORDS = 400;

    @TempDir Path temp;
    private Path log;
    private List<Path> segments;
    private List<Long> bases;

    @BeforeEach
    void makeLog() throws IOException {
        log = temp.resolve("log");
        TestLog.make(log);
        segments = TestLog.files(log, SegmentContext.LOG_SUFFIX);
        bases = SegmentContext.offsetsOf(segments, SegmentContext.LOG_SUFFIX);
    }

    @Test
    void aMissingSegmentCountsUpToItsLastOffset() throws IOException {
        Files.delete(segments.get(1));

        assertFailFrom(0, bases.get(1), bases.get(2) - 1);
        assertReadAllFrom(bases.get(2));
    }

    @Test
    void anOverlappingSegmentCountsUpToTheNextOne() throws IOException {
        Files.createFile(SegmentContext.file(log, 5, SegmentContext.LOG_SUFFIX));

        assertFailFrom(0, 5, bases.get(1) - 1);
        assertReadAllFrom(bases.get(1));
    }

    @Test
    void aDamagedEndOfASegmentCountsUpToItsLastOffset() throws IOException {
        TestLog.flipBit(segments.get(0), Files.size(segments.get(0)) - 1);

        assertFailFrom(0, bases.get(1) - 1);
        assertReadAllFrom(bases.get(1));
    }

    @Test
    void aDamagedBatchCountsUpToItsLastOffset() throws IOException {
        long end = RecordBatchLayout.endOffset(firstSegment(), 0);
        TestLog.flipBit(segments.get(0), RecordBatchLayout.RECORDS_POSITION);

        assertFailFrom(0, 1, end - 1);
        assertReadAllFrom(end);
    }

    @Test
    void aBatchInANewerFormatCountsUpToItsLastOffset() throws IOException {
        byte[] file = Files.readAllBytes(segments.get(0));
        ByteBuffer bytes = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
        long end = RecordBatchLayout.endOffset(bytes, 0);
        TopicPartition owner = LogDirectories.partitionOf(new NioFileSystem(), log).orElseThrow();
        bytes.put(RecordBatchLayout.FLAGS_POSITION, (byte) RecordBatchLayout.FLAG_EXTENDED_HEADER);
        bytes.putInt(RecordBatchLayout.CRC_POSITION, RecordBatchLayout.computeBodyCrc(bytes, 0));
        bytes.putInt(
                RecordBatchLayout.PLACEMENT_CRC_POSITION,
                RecordBatchLayout.computePlacementCrc(
                        bytes, 0, owner.topicId(), owner.partition()));
        Files.write(segments.get(0), file);

        assertThat(Cli.run("log", "dump", log).out()).contains("NEWER_FORMAT");
        assertFailFrom(0, 1, end - 1);
        assertReadAllFrom(end);
    }

    private ByteBuffer firstSegment() throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(segments.get(0))).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void assertFailFrom(long... offsets) {
        for (long from : offsets) {
            for (String command : List.of("cat", "dump")) {
                assertThat(Cli.run("log", command, log, "--from", from).exitCode())
                        .as("%s --from %d", command, from)
                        .isEqualTo(1);
            }
        }
    }

    private void assertReadAllFrom(long from) {
        Cli.Result cat = Cli.run("log", "cat", log, "--from", from);
        assertThat(cat.exitCode()).as(cat.err()).isZero();
        assertThat(cat.lines()).hasSize(RECORDS - (int) from).startsWith("line number " + from);
        Cli.Result dump = Cli.run("log", "dump", log, "--from", from);
        assertThat(dump.exitCode()).as(dump.err()).isZero();
    }
}
