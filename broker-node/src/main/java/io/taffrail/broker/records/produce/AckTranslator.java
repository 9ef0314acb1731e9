// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.api.v1.ProduceAck;
import io.taffrail.logstore.AppendResult;
import io.taffrail.logstore.producer.SequenceCheck.Stored;
import java.util.List;
import java.util.Optional;

/** Translator from the results of a request's batches to one acknowledgement. */
final class AckTranslator {
    private AckTranslator() {}

    /**
     * Returns the acknowledgement for a request whose batches are all in the log. There is at least
     * one. The log no longer knows the offset of an old duplicate, so the fields that depend on it
     * are left out. The first offset is also left out if other producers' records may lie between
     * the batches, because clients assume that all offsets from first to last are theirs.
     */
    static ProduceAck toProto(int slot, List<AppendResult> results) {
        ProduceAck.Builder ack = ProduceAck.newBuilder().setSlot(slot);
        if (areAdjoining(results)) {
            placeOf(results.get(0)).ifPresent(first -> ack.setBaseOffset(first.baseOffset()));
        }
        placeOf(results.get(results.size() - 1))
                .ifPresent(last ->
                        ack.setLastOffset(last.lastOffset()).setAppendTimeMs(last.appendTimeMs()));
        boolean areDuplicates = true;
        for (AppendResult result : results) {
            areDuplicates &= isDuplicate(result);
        }
        return ack.setDuplicate(areDuplicates).build();
    }

    private static boolean areAdjoining(List<AppendResult> results) {
        for (int i = 1; i < results.size(); i++) {
            Optional<Stored> before = placeOf(results.get(i - 1));
            Optional<Stored> next = placeOf(results.get(i));
            if (before.isEmpty()
                    || next.isEmpty()
                    || next.get().baseOffset() != before.get().lastOffset() + 1) {
                return false;
            }
        }
        return true;
    }

    static boolean isDuplicate(AppendResult result) {
        return result instanceof AppendResult.Duplicate;
    }

    /** Returns where a batch is stored, by this request or an earlier one. */
    static Optional<Stored> placeOf(AppendResult result) {
        if (result instanceof AppendResult.Appended appended) {
            return Optional.of(
                    new Stored(
                            appended.baseOffset(), appended.lastOffset(), appended.appendTimeMs()));
        }
        return ((AppendResult.Duplicate) result).stored();
    }
}
