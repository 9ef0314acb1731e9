// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import io.taffrail.model.LogError;
import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * State of all producers of one partition. It depends only on the entries of the log in their
 * order, so leader, follower and recovery get the same result. Needs the log's lock.
 */
public final class ProducerStates {
    /** Time after its last batch, by append time, after which a producer is forgotten. */
    public static final Duration EXPIRY = Duration.ofDays(7);

    private final Map<Long, ProducerState> byId;
    private final ProducerStates beneath; // null except in an overlay

    public ProducerStates() {
        this(new HashMap<>());
    }

    ProducerStates(Map<Long, ProducerState> byId) {
        this(byId, null);
    }

    private ProducerStates(Map<Long, ProducerState> byId, ProducerStates beneath) {
        this.byId = byId;
        this.beneath = beneath;
    }

    Map<Long, ProducerState> byId() {
        return byId;
    }

    public int size() {
        return byId.size();
    }

    /**
     * Returns an overlay for trying out batches. What is stored in it does not change this object.
     */
    public ProducerStates overlay() {
        return new ProducerStates(new HashMap<>(), this);
    }

    private ProducerState find(long producerId) {
        ProducerState state = byId.get(producerId);
        return state == null && beneath != null ? beneath.find(producerId) : state;
    }

    /** Checks whether a batch can be appended next (P23). */
    public SequenceCheck check(long producerId, int epoch, int firstSequence, int lastSequence) {
        if (producerId == 0) {
            return new SequenceCheck.Next();
        }
        ProducerState state = find(producerId);
        if (state == null) {
            return firstSequence == 0
                    ? new SequenceCheck.Next()
                    : refused(LogError.UNKNOWN_PRODUCER, 0);
        }
        if (epoch < state.epoch()) {
            return refused(LogError.PRODUCER_FENCED, state.expectedSequence());
        }
        if (epoch > state.epoch()) { // sequences start again at 0
            return firstSequence == 0
                    ? new SequenceCheck.Next()
                    : refused(LogError.OUT_OF_ORDER_SEQUENCE, 0);
        }
        if (firstSequence == state.expectedSequence()) {
            return new SequenceCheck.Next();
        }
        if (state.covers(lastSequence)) {
            return new SequenceCheck.Duplicate(
                    state.remembered(firstSequence, lastSequence)
                            .map(
                                    b ->
                                            new SequenceCheck.Stored(
                                                    b.baseOffset(),
                                                    b.lastOffset(),
                                                    b.appendTimeMs())));
        }
        return refused(LogError.OUT_OF_ORDER_SEQUENCE, state.expectedSequence());
    }

    private static SequenceCheck refused(LogError error, int expectedSequence) {
        return new SequenceCheck.Refused(error, expectedSequence);
    }

    /** Returns the remembered batches of a producer's newest epoch, oldest first. */
    public List<SequencedBatch> batchesOf(long producerId) {
        ProducerState state = find(producerId);
        return state == null ? List.of() : Collections.unmodifiableList(state.batches());
    }

    /** Updates the state with an entry that is now in the log. */
    public void stored(ByteBuffer entry, int at) {
        long producerId = RecordBatchLayout.producerId(entry, at);
        if (producerId == 0) {
            return;
        }
        int epoch = RecordBatchLayout.producerEpoch(entry, at);
        SequencedBatch batch = SequencedBatch.of(entry, at);
        ProducerState known = find(producerId);
        boolean continues = known != null && known.epoch() == epoch;
        byId.put(
                producerId,
                continues ? known.plus(batch) : ProducerState.startingWith(epoch, batch));
    }

    /**
     * Returns the offset of the last record in a producer's last batch. Compaction keeps that
     * batch, if need be without records.
     */
    public OptionalLong lastOffset(long producerId) {
        ProducerState state = find(producerId);
        return state == null ? OptionalLong.empty() : OptionalLong.of(state.last().lastOffset());
    }

    /** Forgets producers whose last batch is older than {@link #EXPIRY}. */
    public void expire(long nowMs) {
        byId.values().removeIf(state -> nowMs - state.lastAppendTimeMs() > EXPIRY.toMillis());
    }
}
