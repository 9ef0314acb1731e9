// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;

/** Log with room for few aborted ranges in memory, and a list of all that was appended to it. */
final class AbortHistory {
    static final int MAX_IN_MEMORY = 8;
    private static final Path ROOT = Path.of("/");

    /** Batch of two records, or marker whose count is {@code sequence}. */
    private record Written(TransactionId id, int sequence, boolean isMarker) {}

    final SimulatedDisk disk;
    private boolean onDisk;
    PartitionLog log;

    private final SimulatedClock clock = new SimulatedClock();
    private final NavigableMap<Long, Written> written = new TreeMap<>();
    private final Random random;
    private final LogConfig config;
    private ProducerLimit limit;
    private int number;

    AbortHistory(long seed, int segmentBytes) throws IOException {
        this(seed, segmentBytes, true);
    }

    AbortHistory(long seed, int segmentBytes, boolean byNode) throws IOException {
        onDisk = byNode;
        disk = new SimulatedDisk(seed);
        random = new Random(seed);
        config = LogConfig.DEFAULT.withSegmentBytes(segmentBytes).withCompaction(Duration.ZERO);
        open();
    }

    /** Opens the log again: by its node, or as a tool does, which keeps all ranges in memory. */
    void reopen(boolean byNode) throws IOException {
        log.close();
        onDisk = byNode;
        open();
    }

    void open() throws IOException {
        limit = new ProducerLimit(10, onDisk);
        log = open("log");
        written.tailMap(log.logEndOffset()).clear();
    }

    PartitionLog open(String name) throws IOException {
        return PartitionLog.open(
                new LogEnvironment(
                        disk,
                        clock,
                        Runnable::run,
                        new DiskReserve(disk, ROOT, clock, 0),
                        LogListener.NONE,
                        limit,
                        Optional.empty(),
                        Optional.of(new TailBuffer(1 << 16))),
                ROOT.resolve(name),
                PARTITION,
                config,
                OptionalLong.empty());
    }

    List<Path> files(String suffix) throws IOException {
        return disk.list(log.directory()).stream()
                .filter(file -> file.toString().endsWith(suffix))
                .toList();
    }

    private Optional<OpenTransactionPart> shareOf(int writer) {
        return log.openTransactions().stream()
                .filter(open -> open.writerId() == WriterIds.of(1, 0, writer))
                .findFirst();
    }

    /** Appends a batch whose keys no other batch has. */
    void write(int writer) throws IOException {
        Written batch =
                shareOf(writer)
                        .map(open -> new Written(open.id(), (int) open.endSequence(), false))
                        .orElseGet(() ->
                                new Written(
                                        new TransactionId(WriterIds.of(1, 0, writer), number++),
                                        0,
                                        false));
        long offset = log.logEndOffset();
        written.put(offset, batch);
        assertThat(
                        log.appendAsLeader(
                                SampleBatches.batch(
                                        batch.id.writerId(),
                                        batch.id.number(),
                                        batch.sequence,
                                        offset + "a=v",
                                        offset + "b=v"),
                                0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    /** Commits the first batches of a writer's transaction, and aborts the others. */
    void end(int writer, int batches) throws IOException {
        OpenTransactionPart open = shareOf(writer).orElseThrow();
        written.put(log.logEndOffset(), new Written(open.id(), 2 * batches, true));
        assertThat(
                        log.appendMarker(
                                open.id(),
                                new ConfirmedShare(2 * batches, open.lastOffset(), 0),
                                0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    /** Aborts and commits in turn. Each pair takes six offsets. */
    void alternate(int pairs) throws IOException {
        for (int i = 0; i < 2 * pairs; i++) {
            write(1);
            end(1, i % 2);
        }
    }

    void commitAll() throws IOException {
        log.flush();
        log.advanceHighWatermark(log.logEndOffset());
    }

    void compact() throws IOException {
        commitAll();
        var _ = new LogCompactor(log, 1 << 14).run(clock.wallMs() + 1, Long.MAX_VALUE);
    }

    void truncate(long offset) throws IOException {
        written.tailMap(log.truncateTo(offset, TruncationReason.OUT_OF_ISR_AND_ELR)).clear();
    }

    void randomAppends(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            int writer = random.nextInt(12) == 0 ? 3 : 1 + random.nextInt(2);
            if (shareOf(writer).isEmpty() || random.nextInt(4) == 0) {
                write(writer);
            } else {
                end(writer, random.nextBoolean() ? 0 : random.nextInt(3));
            }
        }
    }

    /** Appends, and then changes the log in one of five ways. */
    void step(int kind) throws IOException {
        randomAppends(20);
        switch (kind % 5) {
            case 0 -> truncateAboveCompacted();
            case 1 -> check();
            case 2 -> {
                commitAll();
                log.advanceLogStart(log.visibility(log.highWatermark()).endOffset() / 2);
            }
            case 3 -> compact();
            default -> {
                log.close();
                open();
            }
        }
    }

    /** Spares the markers that compaction has acted on, because a replica would restart instead. */
    private void truncateAboveCompacted() throws IOException {
        long offset = log.logEndOffset() - random.nextInt(25);
        if (offset > log.highWatermark()) {
            truncate(offset);
        }
    }

    void check() throws IOException {
        check(log, log.logStartOffset());
    }

    /** Compares the batches that a reader gets with those that their next marker commits. */
    void check(PartitionLog replica, long from) throws IOException {
        Visibility visible = replica.visibility(replica.logEndOffset());
        List<Long> found = new ArrayList<>();
        for (long next = from; next < visible.endOffset(); ) {
            ByteBuffer entry = entryAt(replica, next);
            next = RecordBatchLayout.endOffset(entry, 0);
            if (next <= visible.endOffset()
                    && RecordBatchLayout.recordCount(entry, 0) > 0
                    && !AbortIndex.reading(() -> visible.aborted().contains(entry, 0))) {
                found.add(RecordBatchLayout.baseOffset(entry, 0));
            }
        }
        assertThat(found)
                .isEqualTo(
                        written.headMap(visible.endOffset()).keySet().stream()
                                .filter(offset -> offset + 1 >= from && isCommitted(offset))
                                .toList());
        assertThat(visible.aborted().size()).isLessThanOrEqualTo(MAX_IN_MEMORY);
    }

    private boolean isCommitted(long offset) {
        Written batch = written.get(offset);
        for (Written later : written.tailMap(offset).values()) {
            if (later.isMarker && later.id.equals(batch.id)) {
                return batch.sequence < later.sequence;
            }
        }
        throw new AssertionError("the batch at " + offset + " is visible, but has no marker");
    }

    static ByteBuffer entryAt(PartitionLog log, long offset) throws IOException {
        try (LogSlice slice = (LogSlice) log.read(offset, Long.MAX_VALUE, 0)) {
            return slice.copy();
        }
    }
}
