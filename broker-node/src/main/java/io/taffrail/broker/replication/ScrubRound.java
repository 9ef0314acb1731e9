// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and verifies all logs of a broker, one after the other and a few MiB at a time, to find
 * damage on the disk. The logs report their damage themselves (P19). It stores its progress in a
 * file, so that a restart continues there. For one thread at a time.
 */
public final class ScrubRound {
    private static final Logger LOG = LoggerFactory.getLogger(ScrubRound.class);

    private static final int STEP_BYTES = 1 << 20;
    private static final int STEPS_PER_TURN = 4;

    /** Storing takes two fsyncs. A shorter round never stores its position. */
    static final int TURNS_PER_STORE = 30;

    private static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    /**
     * Offsets of a log that this round has yet to verify.
     *
     * @param endOffset log end when the round reached the log, which may grow faster than it is
     *     verified
     */
    private record Rest(TopicPartition partition, long offset, long endOffset) {
        Rest from(long nextOffset) {
            return new Rest(partition, nextOffset, endOffset);
        }
    }

    private final Supplier<List<PartitionLog>> openLogs;
    private final SmallFile file;
    private final Queue<PartitionLog> ahead = new ArrayDeque<>(); // in this round, in order
    private Optional<Rest> rest = Optional.empty(); // empty between rounds
    private boolean loaded;
    private long turns;

    public ScrubRound(Supplier<List<PartitionLog>> openLogs, FileSystem files, Path dataDirectory) {
        this.openLogs = openLogs;
        this.file =
                new SmallFile(
                        files,
                        dataDirectory.resolve("scrub-position"),
                        "taffrail-scrub-position 1");
    }

    /**
     * Verifies a few MiB. Returns false at the end of a round; the next call begins another.
     * Blocks.
     */
    boolean advance() {
        if (!loaded) {
            rest = load();
            loaded = true;
        }

        for (int step = 0; step < STEPS_PER_TURN; step++) {
            rest = nextLog().map(this::verify);
            if (rest.isEmpty()) {
                turns = 0;
                return false;
            }
        }
        if (++turns % TURNS_PER_STORE == 0) {
            store(rest.orElseThrow());
        }
        return true;
    }

    private Optional<PartitionLog> nextLog() {
        while (!ahead.isEmpty() && !isDue(ahead.element())) {
            ahead.remove();
        }
        if (ahead.isEmpty()) {
            openLogs.get().stream()
                    .filter(this::isDue)
                    .sorted(Comparator.comparing(PartitionLog::partition, ORDER))
                    .forEach(ahead::add);
        }
        return Optional.ofNullable(ahead.peek());
    }

    private boolean isDue(PartitionLog log) {
        int order = rest.map(at -> ORDER.compare(log.partition(), at.partition())).orElse(1);
        boolean isAhead = order > 0 || (order == 0 && rest.get().offset() < rest.get().endOffset());
        return isAhead && !log.isClosed() && log.logStartOffset() < log.logEndOffset();
    }

    private Rest verify(PartitionLog log) {
        Rest due =
                rest.filter(at -> at.partition().equals(log.partition()))
                        .orElseGet(() ->
                                new Rest(
                                        log.partition(), log.logStartOffset(), log.logEndOffset()));
        try {
            long nextOffset = log.scrub(due.offset(), STEP_BYTES);
            return due.from(nextOffset > due.offset() ? nextOffset : due.endOffset());
        } catch (IOException e) {
            // Also if the log was truncated or deleted meanwhile.
            LOG.info(
                    "{}: cannot verify the log from offset {}; the next round tries again: {}",
                    log.partition(),
                    due.offset(),
                    e.toString());
            return due.from(due.endOffset());
        }
    }

    private Optional<Rest> load() {
        try {
            return file.read().filter(lines -> lines.size() == 3).map(ScrubRound::parse);
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "cannot read {}, so verification begins with the first log: {}",
                    file.path(),
                    e.toString());
            return Optional.empty();
        }
    }

    private static Rest parse(List<String> lines) {
        return new Rest(
                TopicPartition.parseDirectoryName(lines.get(0)),
                Long.parseLong(lines.get(1)),
                Long.parseLong(lines.get(2)));
    }

    private void store(Rest at) {
        try {
            file.replace(
                    List.of(
                            at.partition().directoryName(),
                            Long.toString(at.offset()),
                            Long.toString(at.endOffset())));
        } catch (IOException e) {
            LOG.debug("cannot write {}, so a restart verifies some data again", file.path(), e);
        }
    }
}
