// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.AppendResult.Appended;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Log on a simulated disk, with the results that its owner received. Each step first notes what it
 * may change, then acts, then notes what was acknowledged. So {@link CrashVerdict} knows for every
 * step what must be there after a power cut, and what may be. Each step ends with a check of the
 * log's invariants.
 */
final class LogLife {
    static final Path DIRECTORY = Path.of("/data/logs").resolve(PARTITION.directoryName());

    final SimulatedDisk disk;
    final FileSystem files;
    final SimulatedClock clock = new SimulatedClock();
    final LogConfig config;
    PartitionLog log;

    /** Entries that the log holds if every step succeeded, including deleted ones at its start. */
    final List<Entry> line = new ArrayList<>();

    /** Producers before the first entry of {@link #line}, as a leader handed them over. */
    Map<Long, Producers.State> producersBefore = new TreeMap<>();

    /** Offset of a restart in progress. */
    OptionalLong restarting = OptionalLong.empty();

    private Map<Long, Producers.State> producersHandedOver = Map.of();

    /** End of what was written by calls that returned. */
    long writtenEnd;

    /** End of what was acknowledged as durable. */
    long acknowledgedEnd;

    /**
     * Highest log start that was acknowledged. The log starts between this and {@link
     * #attemptedStart}.
     */
    long acknowledgedStart;

    long attemptedStart;
    long highestWatermark;

    /** End of the offsets at which compaction may have removed records. */
    long compactionBegunBelow;

    /** Log end that the clean mark names, while there is one. */
    OptionalLong cleanEnd = OptionalLong.empty();

    int epoch = 1;
    private int values;

    LogLife(SimulatedDisk disk, FileSystem files, LogConfig config) {
        this.disk = disk;
        this.files = files;
        this.config = config;
    }

    PartitionLog openLog() throws IOException {
        OptionalLong mark = cleanEnd;
        LogEnvironment environment =
                new LogEnvironment(
                        files,
                        clock,
                        Runnable::run,
                        new DiskReserve(files, Path.of("/data"), clock, 0),
                        LogListener.NONE);
        return PartitionLog.open(environment, DIRECTORY, PARTITION, config, mark);
    }

    void open() throws IOException {
        log = openLog();
        cleanEnd = OptionalLong.empty();
        log.checkInvariants();
    }

    long end() {
        return line.isEmpty() ? attemptedStart : line.get(line.size() - 1).endOffset();
    }

    // Appending

    void append(String... records) throws IOException {
        request(List.of(SampleBatches.batch(records)));
    }

    /** Appends a record of {@code bytes} bytes without a key. */
    void appendBytes(int bytes) throws IOException {
        values++;
        append(("v" + values + "-").repeat(bytes).substring(0, bytes));
    }

    void appendOf(long producerId, int producerEpoch, int sequence, int records)
            throws IOException {
        String[] texts = new String[records];
        for (int i = 0; i < records; i++) {
            texts[i] = "p" + producerId + "-" + producerEpoch + "-" + (sequence + i);
        }
        request(List.of(SampleBatches.batch(producerId, producerEpoch, sequence, texts)));
    }

    void request(List<ProducedBatch> batches) throws IOException {
        for (ProducedBatch batch : batches) {
            line.add(Entry.stored(PARTITION, batch, end(), epoch, clock.wallMs()));
        }
        List<AppendResult> results = log.appendAsLeader(batches, epoch, OptionalLong.empty());
        assertThat(results).hasSameSizeAs(batches).allMatch(Appended.class::isInstance);
        assertThat(log.logEndOffset()).isEqualTo(end());
        writtenEnd = end();
        log.checkInvariants();
    }

    /**
     * Appends entries as a leader stored them. Compaction removed {@code gap} offsets before the
     * first.
     */
    void follow(int gap, List<ProducedBatch> batches, int... epochs) throws IOException {
        long from = end();
        int before = line.isEmpty() ? -1 : line.get(line.size() - 1).leaderEpoch();
        List<Entry> run = new ArrayList<>();
        long next = from + gap;
        for (int i = 0; i < batches.size(); i++) {
            Entry entry = Entry.stored(PARTITION, batches.get(i), next, epochs[i], clock.wallMs());
            run.add(entry);
            next = entry.endOffset();
        }
        line.addAll(run);
        epoch = Math.max(epoch, epochs[epochs.length - 1]);
        OptionalInt epochBefore = before < 0 ? OptionalInt.empty() : OptionalInt.of(before);
        assertThat(log.appendAsFollower(Entry.run(run), from, epochBefore))
                .isEqualTo(new FollowerAppendResult.Appended(end()));
        writtenEnd = end();
        log.checkInvariants();
    }

    void acknowledge() throws IOException {
        long end = log.logEndOffset();
        log.awaitDurable(end);
        if (config.flush() == FlushPolicy.COMMIT) {
            assertThat(log.durableEndOffset()).isGreaterThanOrEqualTo(end);
            acknowledgedEnd = Math.max(acknowledgedEnd, end);
        }
        log.checkInvariants();
    }

    void acknowledgeLater() {
        long end = log.logEndOffset();
        CompletableFuture<Void> durable = log.whenDurable(end);
        if (config.flush() == FlushPolicy.COMMIT
                && durable.isDone()
                && !durable.isCompletedExceptionally()) {
            acknowledgedEnd = Math.max(acknowledgedEnd, end);
        }
        log.checkInvariants();
    }

    void flush() throws IOException {
        long end = log.logEndOffset();
        log.flush();
        acknowledgedEnd = Math.max(acknowledgedEnd, end);
        log.checkInvariants();
    }

    void nextEpoch() {
        epoch++;
    }

    // The ends

    void highWatermark(long offset) {
        highestWatermark = Math.max(highestWatermark, offset);
        log.advanceHighWatermark(offset);
        assertThat(log.highWatermark()).isGreaterThanOrEqualTo(Math.min(offset, end()));
        log.checkInvariants();
    }

    void logStart(long offset) throws IOException {
        attemptedStart = Math.max(attemptedStart, offset);
        log.advanceLogStart(offset);
        acknowledgedStart = Math.max(acknowledgedStart, offset);
        assertThat(log.logStartOffset()).isEqualTo(acknowledgedStart);
        log.checkInvariants();
    }

    void retain() throws IOException {
        attemptedStart = Math.max(attemptedStart, log.highWatermark());
        log.retain(clock.wallMs());
        attemptedStart = log.logStartOffset();
        acknowledgedStart = attemptedStart;
        log.checkInvariants();
    }

    /** Lends an entry to a socket, so that a truncation below it replaces its segment (P26). */
    void lend(long offset) throws IOException {
        try (LogSlice slice = (LogSlice) log.read(offset, end(), 0)) {
            slice.lend();
        }
    }

    void truncate(long offset, TruncationReason reason) throws IOException {
        long newEnd =
                line.stream()
                        .filter(entry -> entry.endOffset() > offset)
                        .mapToLong(Entry::baseOffset)
                        .findFirst()
                        .orElse(end());
        newEnd = Math.min(newEnd, offset);
        writtenEnd = Math.min(writtenEnd, newEnd);
        acknowledgedEnd = Math.min(acknowledgedEnd, newEnd);
        long returned = log.truncateTo(offset, reason);
        line.removeIf(entry -> entry.endOffset() > offset);
        assertThat(returned).isEqualTo(end()).isEqualTo(log.logEndOffset());
        highestWatermark = Math.min(highestWatermark, end());
        compactionBegunBelow = Math.min(compactionBegunBelow, end());
        writtenEnd = end();
        log.checkInvariants();
    }

    /**
     * Restarts the log at a later offset, as an overtaken follower does. The leader's producers are
     * those of {@code before}.
     */
    void restart(long offset, List<Entry> before) throws IOException {
        ProducerStates states = new ProducerStates();
        before.forEach(entry -> states.stored(entry.bytes(), 0));
        ByteBuffer snapshot = ProducerSnapshot.encode(states, offset);
        writtenEnd = acknowledgedStart;
        acknowledgedEnd = acknowledgedStart;
        attemptedStart = Math.max(attemptedStart, offset);
        restarting = OptionalLong.of(offset);
        producersHandedOver = Producers.after(before);
        log.restartAt(new RestartPoint(offset, snapshot, 0));
        restarted();
        attemptedStart = offset;
        acknowledgedStart = offset;
        acknowledgedEnd = offset;
        writtenEnd = offset;
        highestWatermark = offset;
        compactionBegunBelow = 0;
        log.checkInvariants();
    }

    /** Forgets everything before a restart. */
    void restarted() {
        line.clear();
        producersBefore = producersHandedOver;
        restarting = OptionalLong.empty();
    }

    // Other steps

    void compact(long tombstoneEnd) throws IOException {
        compactionBegunBelow = Math.max(compactionBegunBelow, log.highWatermark());
        new LogCompactor(log, 1 << 14).run(clock.wallMs(), tombstoneEnd);
        log.checkInvariants();
    }

    void checkpoint() throws IOException {
        log.checkpoint();
        log.checkInvariants();
    }

    void age(Duration time) throws IOException {
        clock.advance(time);
        log.rollIfTooOld();
        log.checkInvariants();
    }

    void close() throws IOException {
        log.close();
        assertThat(disk.openHandles()).as("open: %s", disk.openPaths()).isZero();
        acknowledgedEnd = Math.max(acknowledgedEnd, end());
        cleanEnd = OptionalLong.of(end()); // the mark is in another file, which is durable
        log.checkInvariants();
    }

    /** Kills the process and opens the log again. The machine keeps running. */
    void killAndReopen() throws IOException {
        log.abandon();
        open();
        assertThat(log.logEndOffset()).isEqualTo(end());
    }
}
