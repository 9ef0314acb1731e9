// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.producer.SequenceCheck;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.ProducedBatch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Slow and obvious model of the producer state that a log should have. */
final class Producers {
    /** Exclusive upper bound of the producer ids in tests. */
    static final long ASKED_IDS = 12;

    private static final int REMEMBERED_BATCHES = 32;

    /** Batch that the log remembers. */
    record Batch(int firstSequence, int offsetDelta, long baseOffset, long appendTimeMs) {
        int lastSequence() {
            return (firstSequence + offsetDelta) & Integer.MAX_VALUE;
        }

        long lastOffset() {
            return baseOffset + offsetDelta;
        }
    }

    /**
     * State of one producer.
     *
     * @param originals batches as they were produced, except those that came compacted or in a
     *     snapshot
     */
    record State(
            int epoch,
            long lastAppendTimeMs,
            List<Batch> batches,
            Map<Batch, ProducedBatch> originals) {
        Batch last() {
            return batches.get(batches.size() - 1);
        }

        /** Returns whether the last sequence of a batch was used before. */
        boolean covers(ProducedBatch batch) {
            // Sequences are a circle of 2^31 numbers. The half before the last one is its past.
            long behind =
                    (long) last().lastSequence() - batch.baseSequence() - batch.lastOffsetDelta();
            return batch.producerEpoch() == epoch && Math.floorMod(behind, 1L << 31) <= 1L << 30;
        }

        int nextSequence() {
            return (last().lastSequence() + 1) & Integer.MAX_VALUE;
        }
    }

    private Producers() {}

    /** Returns the state after all {@code entries}, by producer id. */
    static Map<Long, State> after(Iterable<Entry> entries) {
        Map<Long, State> states = new TreeMap<>();
        entries.forEach(entry -> store(states, entry));
        return states;
    }

    static void store(Map<Long, State> states, Entry entry) {
        if (entry.producerId() == 0) {
            return;
        }
        State known = states.get(entry.producerId());
        List<Batch> batches = new ArrayList<>();
        Map<Batch, ProducedBatch> originals = new HashMap<>();
        if (known != null && known.epoch == entry.producerEpoch()) {
            batches.addAll(known.batches);
            originals.putAll(known.originals);
        }
        batches.add(
                new Batch(
                        entry.baseSequence(),
                        (int) (entry.lastOffset() - entry.baseOffset()),
                        entry.baseOffset(),
                        entry.appendTimeMs()));
        if (entry.records().size() == entry.endOffset() - entry.baseOffset()) {
            originals.put(batches.get(batches.size() - 1), produced(entry));
        }
        int forgotten = Math.max(0, batches.size() - REMEMBERED_BATCHES);
        states.put(
                entry.producerId(),
                new State(
                        entry.producerEpoch(),
                        entry.appendTimeMs(),
                        List.copyOf(batches.subList(forgotten, batches.size())),
                        originals));
    }

    private static ProducedBatch produced(Entry entry) {
        try {
            return ProducedBatch.fromEntry(entry.bytes());
        } catch (RefusedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Checks the log's state of all producers by appends that change nothing: retries of known
     * batches, and sequences with a gap. Producers below {@link #ASKED_IDS} that are not expected
     * must be unknown. The log must take appends.
     */
    static void check(PartitionLog log, Map<Long, State> expected) throws IOException {
        long logEndOffset = log.logEndOffset();
        for (long id = 1; id < ASKED_IDS; id++) {
            State state = expected.get(id);
            if (state == null) {
                assertThat(refusal(log, id, 0, 5)).isEqualTo("UNKNOWN_PRODUCER 0");
                continue;
            }
            for (Batch batch : state.batches) {
                checkRetry(log, id, state, batch);
            }
            assertThat(refusal(log, id, state.epoch, state.nextSequence() + 1))
                    .as("a gap in producer %s", id)
                    .isEqualTo("OUT_OF_ORDER_SEQUENCE " + state.nextSequence());
            if (state.epoch > 0) {
                assertThat(refusal(log, id, state.epoch - 1, 0)).startsWith("PRODUCER_FENCED");
            }
        }
        assertThat(log.logEndOffset()).isEqualTo(logEndOffset);
    }

    /** Retries a batch. If the model lacks its records, a refusal must name its offsets. */
    private static void checkRetry(PartitionLog log, long id, State state, Batch batch)
            throws IOException {
        ProducedBatch original = state.originals.get(batch);
        AppendResult result =
                original == null
                        ? ask(log, id, state.epoch, batch.firstSequence, batch.offsetDelta + 1)
                        : log.appendAsLeader(original, log.latestEpoch().orElse(0));
        if (original == null && result instanceof AppendResult.Rejected rejected) {
            assertThat(rejected.message())
                    .contains("offsets %d to %d,".formatted(batch.baseOffset, batch.lastOffset()));
            return;
        }
        SequenceCheck.Stored stored =
                new SequenceCheck.Stored(batch.baseOffset, batch.lastOffset(), batch.appendTimeMs);
        assertThat(result)
                .as("a retry of %s of producer %s", batch, id)
                .isEqualTo(new AppendResult.Duplicate(Optional.of(stored)));
    }

    private static String refusal(PartitionLog log, long id, int epoch, int sequence)
            throws IOException {
        AppendResult result = ask(log, id, epoch, sequence, 1);
        return result instanceof AppendResult.Rejected rejected
                ? rejected.error() + " " + rejected.metadata().get("expected_sequence")
                : result.toString();
    }

    private static AppendResult ask(PartitionLog log, long id, int epoch, int sequence, int records)
            throws IOException {
        String[] texts = new String[records];
        Arrays.fill(texts, "k=v");
        return log.appendAsLeader(
                SampleBatches.batch(id, epoch, sequence, texts), log.latestEpoch().orElse(0));
    }
}
