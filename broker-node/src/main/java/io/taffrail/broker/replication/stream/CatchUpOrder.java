// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Divides the credit of a throttled replication stream fairly among its partitions (slots): the one
 * that has sent the fewest bytes is next. After one slot has sent an entry of 1 MB, another may
 * send a thousand runs of 1 KB. A slot saves up nothing while it is idle, and holds up no other
 * while it reads. Belongs to the feed's thread.
 */
final class CatchUpOrder {
    private final NavigableSet<Member> waiting =
            new TreeSet<>(
                    Comparator.<Member>comparingLong(member -> member.sentBytes)
                            .thenComparingLong(member -> member.number));
    private long leastSentBytes; // of the member that began a run last
    private long members;

    /**
     * Returns the member for a new slot. Calls {@code wake} when the members before it have left.
     */
    Member newMember(Runnable wake) {
        return new Member(members++, wake);
    }

    int waitingSlots() {
        return waiting.size();
    }

    /** Rank of one slot. */
    final class Member {
        private final long number;
        private final Runnable wake;
        private long sentBytes; // must not change while it waits

        private Member(long number, Runnable wake) {
            this.number = number;
            this.wake = wake;
        }

        /** Joins the waiting members, and returns whether this is the first. */
        boolean requestTurn() {
            if (!waiting.contains(this)) {
                join();
            }
            return waiting.first() == this;
        }

        void beginRun() {
            leastSentBytes = sentBytes;
            leave();
        }

        /**
         * Counts a run and waits again at once, so that the rest of the credit does not go to a
         * slot that has sent more. The slot must then request its turn, or leave.
         */
        void endRun(int bytes) {
            sentBytes += bytes;
            join();
        }

        private void join() {
            sentBytes = Math.max(sentBytes, leastSentBytes);
            waiting.add(this);
        }

        void leave() {
            if (waiting.remove(this) && !waiting.isEmpty()) {
                waiting.first().wake.run();
            }
        }
    }
}
