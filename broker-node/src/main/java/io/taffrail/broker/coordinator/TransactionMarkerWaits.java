// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Holds the calls that must wait until partitions have confirmed the markers of earlier
 * transactions: those of closed writers, and those of Kafka's producers (T2, K5). They count as
 * requests in {@link GroupMemory}. Belongs to the coordinators' thread.
 */
final class TransactionMarkerWaits {
    private static final long MAX_WAIT_MS = 3_000;

    private final List<Wait> waits = new ArrayList<>();

    private record Wait(List<Long> writerIds, long sinceMs, CompletableFuture<Void> done) {}

    void add(List<Long> writerIds, long nowMs, CompletableFuture<Void> done) {
        if (writerIds.isEmpty()) {
            done.complete(null);
        } else {
            waits.add(new Wait(writerIds, nowMs, done));
        }
    }

    void tick(WriterTable writers, long nowMs) {
        for (Wait wait : waits) {
            if (wait.writerIds().stream()
                    .flatMap(id -> writers.find(id).stream())
                    .allMatch(WriterEntry::isSettled)) {
                wait.done().complete(null);
            } else if (nowMs - wait.sinceMs() > MAX_WAIT_MS) {
                fail(
                        wait,
                        LogFailure.of(
                                LogError.LEADER_UNKNOWN,
                                "the outcomes of earlier transactions still wait for their partitions: try again, and check the cluster's health"));
            }
        }
        waits.removeIf(wait -> wait.done().isDone());
    }

    void end(LogFailure why) {
        waits.forEach(wait -> fail(wait, why));
        waits.clear();
    }

    private static void fail(Wait wait, LogFailure why) {
        wait.done().completeExceptionally(StatusTranslator.toException(why));
    }
}
