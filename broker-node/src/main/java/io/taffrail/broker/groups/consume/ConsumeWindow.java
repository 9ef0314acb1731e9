// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.List;

/**
 * Controls the flow of a Consume stream by limiting its uncommitted records (C1). It applies the
 * limits in the stream's {@link ConsumeOptions} and, unless the client chose them, the window of
 * its {@link ConsumerPace}. Pure, and for one thread.
 */
final class ConsumeWindow {
    /** Responses that the pace always allows, so that the client has one while a commit travels. */
    private static final int MIN_RESPONSES = 2;

    private static final Duration STUCK_AFTER = Duration.ofMinutes(30);

    private final UncommittedRecords uncommitted;
    private final ConsumerPace pace = new ConsumerPace();
    private final boolean paced;
    private final boolean needsCommits;

    ConsumeWindow(ConsumeOptions terms) {
        this.uncommitted =
                new UncommittedRecords(terms.maxUncommittedBytes(), terms.maxUncommittedRecords());
        this.paced = terms.paced();
        this.needsCommits = terms.needsCommits();
    }

    ConsumerPace pace() {
        return pace;
    }

    boolean isEmpty() {
        return uncommitted.responses() == 0;
    }

    boolean hasRoom() {
        return uncommitted.hasRoom()
                && (!paced
                        || uncommitted.responses() < MIN_RESPONSES
                        || uncommitted.records() < pace.windowRecords());
    }

    /**
     * Returns the size above which a response must be split. The pace varies a little between the
     * read and the delivery, which is not worth a split.
     */
    long maxResponseRecords() {
        return paced ? 2 * pace.responseRecords() : uncommitted.recordsLeft();
    }

    /**
     * Returns whether the client has used up its bytes and has not committed for very long. Only a
     * new stream helps a client that commits with Commit, which this stream does not see.
     */
    boolean isStuck(long nowNanos) {
        return !uncommitted.hasRoom()
                && uncommitted.recordsLeft() > 0
                && pace.silenceNanos(nowNanos) >= STUCK_AFTER.toNanos();
    }

    void delivered(GrantedPosition next, long bytes, long records, long nowNanos) {
        if (!needsCommits) {
            return; // no commit would ever remove the entry
        }
        if (isEmpty()) {
            pace.started(nowNanos);
        }
        uncommitted.delivered(next, bytes, records);
    }

    /** Called with the commits of one request. Returns whether they cover any new record. */
    boolean committed(List<GrantedPosition> positions, long nowNanos) {
        long records = uncommitted.records();
        int responses = uncommitted.responses();
        positions.forEach(uncommitted::committed);
        if (uncommitted.records() == records) {
            return false;
        }
        pace.committed(
                records - uncommitted.records(), responses - uncommitted.responses(), nowNanos);
        return true;
    }

    /** Stops counting the delivered records of a partition, which the client may not commit. */
    void forget(TopicPartition partition) {
        uncommitted.forget(partition);
    }

    void onTick(long nowNanos) {
        if (uncommitted.hasRoom() && !hasRoom()) {
            pace.onFull(nowNanos);
        }
    }
}
