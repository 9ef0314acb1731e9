// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.broker.fetch.ReadableLog.Search;
import io.taffrail.model.LogFailure;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Result of looking for a {@link StartPoint} in the current log. */
sealed interface Start {
    /** Offset where reading begins. */
    record At(long offset) implements Start {}

    /**
     * The leader cannot decide yet. It does not know its high watermark (P13), or whether its log
     * has all committed records (I6).
     */
    record NotYet() implements Start {}

    /** The log does not contain the start point. */
    record Refused(LogFailure failure) implements Start {}

    /** Looks for a start point. Only a time and the last records need {@code disk}. */
    static CompletableFuture<Start> find(ReadableLog log, StartPoint point, Executor disk) {
        if (point instanceof StartPoint.AtTime time) {
            return log.findByTime(time.timestampMs(), disk).thenApply(Start::of);
        }
        if (point instanceof StartPoint.AtOffset at) {
            return CompletableFuture.completedFuture(log.startAt(at));
        }
        if (point instanceof StartPoint.BeforeLatest before) {
            return before.records() == 0
                    ? CompletableFuture.completedFuture(latest(log))
                    : log.findLastRecords(before.records(), Long.MAX_VALUE, disk);
        }
        return CompletableFuture.completedFuture(earliest(log));
    }

    static Start earliest(ReadableLog log) {
        return new At(log.logStartOffset());
    }

    static Start latest(ReadableLog log) {
        OptionalLong end = log.visibleEnd();
        if (end.isEmpty()) {
            return new NotYet();
        }
        return new At(Math.max(end.getAsLong(), log.logStartOffset()));
    }

    private static Start of(Search search) {
        if (search instanceof Search.Found found) {
            return new At(found.record().offset());
        }
        if (search instanceof Search.None none) {
            return new At(none.endOffset());
        }
        return search instanceof Search.Failed failed
                ? new Refused(failed.failure())
                : new NotYet();
    }
}
