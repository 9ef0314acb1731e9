// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import static io.taffrail.model.Invariants.check;

import java.util.OptionalLong;

/**
 * Progress of one follower as its leader knows it, in one leader epoch: what it acknowledged, under
 * which subscription, and when it was last at the log end. Owned by {@link FollowerTracker}. Times
 * are in nanoseconds of one clock.
 */
final class FollowerProgress {
    /**
     * Index of the metadata change that assigned this replica. A replica that is removed and added
     * again has another one, and inherits no progress (P12).
     */
    private final long placedIndex;

    // These two name the newest accepted open request, and are -1 before the first. As a pair they
    // only rise, with the broker epoch first, because a new process counts from the start again.
    private long brokerEpoch = -1;
    private long subscription = -1;

    /**
     * The follower has the leader's entries below this offset. It is empty until the first open
     * request is accepted. Within a subscription it never falls. A new subscription may lower it,
     * because the follower may have truncated its log or lost its end (P12).
     */
    private OptionalLong acknowledged = OptionalLong.empty();

    /** Set by a comparison that finds a divergence, and cleared by the next accepted request. */
    private OptionalLong divergedAt = OptionalLong.empty();

    // What the follower has reported in this subscription. Both begin at 0 and never fall in it.
    private long logStartOffset;
    private long compactedOffset;

    /**
     * The follower has all that the leader's log held at this time. Never after {@link #markAt}.
     */
    private long caughtUpAt;

    // The follower's next goal: the leader's log ended at markOffset at the time markAt.
    private long markOffset;
    private long markAt;

    FollowerProgress(long placedIndex, long logEndOffset, long now) {
        this.placedIndex = placedIndex;
        caughtUpAt = now;
        markOffset = logEndOffset;
        markAt = now;
    }

    long placedIndex() {
        return placedIndex;
    }

    long brokerEpoch() {
        return brokerEpoch;
    }

    /**
     * Returns the exclusive end of what the follower acknowledged, or empty before its first
     * accepted open request in this leader epoch.
     */
    OptionalLong acknowledged() {
        return acknowledged;
    }

    /**
     * Returns the offset where the follower's log diverges from the leader's, or empty if they
     * agree or were not compared yet.
     */
    OptionalLong divergedAt() {
        return divergedAt;
    }

    void diverged(long offset) {
        divergedAt = OptionalLong.of(offset);
    }

    long logStartOffset() {
        return logStartOffset;
    }

    long compactedOffset() {
        return compactedOffset;
    }

    /**
     * Returns the last time at which the follower had everything that the leader's log held then.
     */
    long caughtUpAt() {
        return caughtUpAt;
    }

    /**
     * Returns whether an open request is newer than the last accepted one. Requests may arrive late
     * or twice.
     */
    boolean isNewer(FollowerOpenRequest open) {
        return open.brokerEpoch() > brokerEpoch
                || (open.brokerEpoch() == brokerEpoch && open.subscription() > subscription);
    }

    /**
     * Records an accepted open request. It <em>sets</em> the acknowledged offset, even to a lower
     * one (P12).
     */
    void opened(FollowerOpenRequest open, long logEndOffset, long now) {
        check(isNewer(open), "the open request %s is not newer than the last accepted one", open);
        brokerEpoch = open.brokerEpoch();
        subscription = open.subscription();
        acknowledged = OptionalLong.of(open.logEndOffset());
        divergedAt = OptionalLong.empty();
        logStartOffset = 0;
        compactedOffset = 0;
        noteCaughtUp(open.logEndOffset(), logEndOffset, now);
    }

    boolean holds(long epoch, long number) {
        return brokerEpoch == epoch && subscription == number;
    }

    void acknowledged(FollowerAck ack, long logEndOffset, long now) {
        acknowledged = OptionalLong.of(Math.max(ack.offset(), acknowledged.orElse(0)));
        logStartOffset = Math.max(logStartOffset, ack.logStartOffset());
        compactedOffset = Math.max(compactedOffset, ack.compactedOffset());
        noteCaughtUp(acknowledged.getAsLong(), logEndOffset, now);
    }

    /**
     * Updates the caught-up time. A follower that has everything stays caught up while nothing is
     * appended.
     */
    void noteTime(long logEndOffset, long now) {
        if (acknowledged.isPresent()) {
            noteCaughtUp(acknowledged.getAsLong(), logEndOffset, now);
        }
    }

    /**
     * Compares the follower with the log end of a moment ago. Under a steady load it never reaches
     * the present log end, and would always look late.
     *
     * <p>For example, the log ends at 100 at 0 ms, which becomes the mark. At 5 ms the follower
     * acknowledges 100, but the log ends at 130. The follower counts as caught up at 0 ms, so its
     * lag is 5 ms. The next mark is 130 at 5 ms.
     */
    private void noteCaughtUp(long offset, long logEndOffset, long now) {
        if (offset >= markOffset) {
            caughtUpAt = offset >= logEndOffset ? now : markAt;
            markOffset = logEndOffset;
            markAt = now;
        }
    }

    /**
     * Counts the follower as caught up, because the leader itself was paused. A follower is not
     * late for that (P12).
     */
    void countAsCaughtUp(long now) {
        caughtUpAt = now;
        markAt = now;
    }
}
