// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.logstore.DiskReserve;
import io.taffrail.logstore.FollowerAppendResult;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogEnvironment;
import io.taffrail.logstore.LogListener;
import io.taffrail.logstore.LogSlice;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.TruncationReason;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/** Real log on a simulated disk of its own, with the work of a follower and of upkeep. */
final class ModelReplica {
    private static final Path ROOT = Path.of("/data");
    private static final Path DIRECTORY = ROOT.resolve("log");
    private static final int READ_BYTES = 1 << 12;

    private final ModelWorld world;
    private final TopicPartition partition;
    private final LogConfig config;
    private final SimulatedDisk disk;
    private final Clock clock;
    private PartitionLog log;
    private int epoch;
    private long awayUntilMs;

    /**
     * Result of a read of committed records.
     *
     * @param values the records by their offsets
     */
    record Read(
            int partition,
            boolean compacted,
            long fromOffset,
            long endOffset,
            SortedMap<Long, Integer> values) {}

    ModelReplica(ModelWorld world, TopicPartition partition, LogConfig config) {
        this.world = world;
        this.partition = partition;
        this.config = config;
        this.disk = new SimulatedDisk(world.random().nextLong());
        this.clock = world.newClock();
    }

    void open() {
        LogEnvironment environment =
                new LogEnvironment(
                        disk,
                        clock,
                        Runnable::run,
                        new DiskReserve(disk, ROOT, clock, 0),
                        LogListener.NONE);
        log =
                ModelWorld.onDisk(() -> {
                    disk.createDirectories(ROOT);
                    disk.syncDirectory(ROOT.getParent());
                    return PartitionLog.open(
                            environment, DIRECTORY, partition, config, OptionalLong.empty());
                });
    }

    PartitionLog log() {
        return log;
    }

    /** Returns the newest leader epoch in which it has led or followed. */
    int epoch() {
        return epoch;
    }

    void enter(int leaderEpoch) {
        epoch = leaderEpoch;
    }

    void stayAway(int ms) {
        awayUntilMs = world.nowMs() + ms;
    }

    boolean isAway() {
        return world.nowMs() < awayUntilMs;
    }

    void flush() {
        change(log::flush);
    }

    void crash() {
        change(log::abandon);
        disk.powerCut(
                world.oneOf(
                        List.of(
                                PowerCut.DROP_ALL_UNSYNCED,
                                PowerCut.KEEP_ALL,
                                PowerCut.KEEP_PREFIX)));
        open();
        if (world.has(TransactionBug.CRASH_LOSES_ABORTED_RANGES)) {
            alter(StoredTransactions::withoutAborted);
        }
    }

    void truncate(long offset) {
        if (offset >= log.logEndOffset()) {
            return;
        }
        Optional<StoredTransactions> kept =
                world.has(TransactionBug.KEEP_STATE_ON_TRUNCATION)
                        ? Optional.of(alter(UnaryOperator.identity()))
                        : Optional.empty();
        change(() ->
                log.truncateTo(
                        offset,
                        world.isUnclean()
                                ? TruncationReason.OUT_OF_ISR_AND_ELR
                                : TruncationReason.DIVERGENCE));
        kept.ifPresent(before -> alter(after -> before));
    }

    /** Lets an unfinished copy need no marker that a new leader may have removed (P22). */
    void leaveOpenTransactions() {
        while (log.logEndOffset() < log.tombstoneHorizon() && log.hasOpenTransactions()) {
            long offset = log.openTransactions().getFirst().firstOffset();
            change(
                    offset < Math.max(log.logStartOffset(), log.compactedEndOffset())
                            ? log::limitTombstoneHorizon
                            : () -> log.truncateTo(offset, TruncationReason.OUT_OF_ISR_AND_ELR));
        }
    }

    /** Copies one or more entries, and learns the leader's high watermark and log start. */
    void copyFrom(PartitionLog leader) {
        change(() -> {
            if (isOvertakenBy(leader)) {
                log.restartAt(leader.restartPoint());
            }
            long from = log.logEndOffset();
            if (from < leader.logEndOffset()) {
                try (LogSlice slice =
                        (LogSlice)
                                leader.read(
                                        from,
                                        leader.logEndOffset(),
                                        world.chance(0.3) ? 0 : READ_BYTES)) {
                    FollowerAppendResult result =
                            log.appendAsFollower(
                                    received(slice.copy(), leader), from, OptionalInt.empty());
                    if (!(result instanceof FollowerAppendResult.Appended)) {
                        throw new IllegalStateException(
                                "expected entries to be copied, found " + result);
                    }
                }
                log.flush();
            }
            log.advanceHighWatermark(leader.highWatermark());
            log.advanceLogStart(Math.min(leader.logStartOffset(), log.highWatermark()));
        });
    }

    /** Returns whether the leader has removed entries that this replica needs (P16, P22). */
    private boolean isOvertakenBy(PartitionLog leader) {
        return log.logEndOffset() < leader.logStartOffset()
                || (Math.max(log.logEndOffset(), log.tombstoneHorizon()) < leader.tombstoneHorizon()
                        && !world.has(TransactionBug.DROP_MARKER_BEFORE_REPLICAS));
    }

    private ByteBuffer received(ByteBuffer entries, PartitionLog leader) {
        if (!world.has(TransactionBug.DROP_MARKER_BEFORE_DATA)) {
            return entries;
        }
        ByteBuffer kept = ByteBuffer.allocate(entries.limit()).order(entries.order());
        for (int at = 0; at < entries.limit(); at += RecordBatchLayout.entryBytes(entries, at)) {
            int bytes = RecordBatchLayout.entryBytes(entries, at);
            if (!TransactionMarkers.isMarker(entries, at)
                    || RecordBatchLayout.baseOffset(entries, at) >= leader.compactedEndOffset()
                    || at + bytes == entries.limit()) {
                kept.put(entries.slice(at, bytes));
            }
        }
        return kept.flip();
    }

    void retain() {
        change(() -> log.retain(clock.wallMs()));
        if (config.retentionBytes().isPresent()
                && world.has(TransactionBug.RETENTION_PASSES_STABLE_OFFSET)) {
            change(() -> log.advanceLogStart(log.highWatermark()));
        }
    }

    /** Compacts the log. Markers and tombstones from {@code tombstoneEndOffset} on must stay. */
    void compact(long tombstoneEndOffset) {
        Optional<StoredTransactions> hidden = Optional.empty();
        if (world.has(TransactionBug.COMPACT_ABOVE_STABLE)) {
            hidden = Optional.of(alter(StoredTransactions::withoutOpen));
        } else if (world.has(TransactionBug.ABORTED_SUPERSEDES)) {
            hidden = Optional.of(alter(StoredTransactions::withoutAborted));
        }
        change(() ->
                new LogCompactor(log, READ_BYTES)
                        .run(
                                clock.wallMs(),
                                world.has(TransactionBug.DROP_MARKER_BEFORE_REPLICAS)
                                        ? Long.MAX_VALUE
                                        : tombstoneEndOffset));
        hidden.ifPresent(before -> alter(after -> before));
    }

    /** Changes the log's transactions in its snapshot, to plant a bug. Returns the earlier ones. */
    StoredTransactions alter(UnaryOperator<StoredTransactions> alteration) {
        long highWatermark = log.highWatermark();
        ProducerSnapshot snapshot =
                new ProducerSnapshot(
                        disk,
                        DIRECTORY.resolve(
                                String.format(
                                        Locale.ROOT,
                                        "%020d%s",
                                        log.logEndOffset(),
                                        ProducerSnapshot.SUFFIX)),
                        log.logEndOffset());
        change(log::close);
        StoredTransactions before =
                ModelWorld.onDisk(() -> StoredTransactions.alter(snapshot, alteration));
        open();
        log.advanceHighWatermark(highWatermark);
        return before;
    }

    Visibility visibility() {
        long highWatermark = log.highWatermark();
        Visibility real = log.visibility(highWatermark);
        if (world.has(TransactionBug.READ_TO_WATERMARK)) {
            return new Visibility(highWatermark, real.aborted());
        }
        if (world.has(TransactionBug.STABLE_BEFORE_COMMIT)) {
            return new Visibility(
                    Math.min(highWatermark, log.visibility(log.logEndOffset()).endOffset()),
                    real.aborted());
        }
        return world.has(TransactionBug.SERVE_ABORTED)
                ? Visibility.allBelow(real.endOffset())
                : real;
    }

    /**
     * Reads all visible records from {@code offset} on, or from the log start if that is higher.
     */
    Read read(long offset) {
        Visibility visible = visibility();
        long from = Math.max(offset, log.logStartOffset());
        SortedMap<Long, Integer> values = new TreeMap<>();
        change(() -> {
            for (long next = from; next < visible.endOffset(); ) {
                try (LogSlice slice = (LogSlice) log.read(next, visible.endOffset(), READ_BYTES)) {
                    if (slice.bytes() == 0) {
                        break; // compaction has removed the rest
                    }
                    collect(slice.copy(), visible, values);
                    next = slice.nextOffset();
                }
            }
        });
        return new Read(
                partition.partition(),
                config.compact(),
                from,
                Math.max(from, visible.endOffset()),
                values);
    }

    private static void collect(ByteBuffer entries, Visibility visible, Map<Long, Integer> values) {
        for (int at = 0; at < entries.limit(); at += RecordBatchLayout.entryBytes(entries, at)) {
            RecordCursor records =
                    new RecordCursor(
                            entries.slice(
                                    at + RecordBatchLayout.RECORDS_POSITION,
                                    RecordBatchLayout.recordsBytes(entries, at)));
            while (!visible.aborted().contains(entries, at) && records.next()) {
                values.put(
                        RecordBatchLayout.baseOffset(entries, at) + records.offsetDelta(),
                        records.value().slice().getInt());
            }
        }
    }

    private interface Change {
        void run() throws IOException;
    }

    private static void change(Change change) {
        try {
            change.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
