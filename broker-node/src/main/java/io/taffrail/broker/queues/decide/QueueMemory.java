// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.List;

/**
 * Counts and limits the heap of all work queues on a broker (Q8). Tasks, workers, records, the
 * history of outcomes and the index of dead letters each have their own share of the limit, so that
 * a full one stops no other. A queue may grow until it has half of what the other queues leave.
 */
public final class QueueMemory {
    /** Key of the limit in the configuration. */
    public static final String SETTING = "queues.max.bytes";

    private final Share tasks;
    private final Share workers;
    private final Share records;
    private final Share endings;
    private final Share links;

    /** Memory of one queue. */
    record Accounts(
            Account tasks, Account workers, Account records, Account endings, Account links) {
        void close() {
            List.of(tasks, workers, records, endings, links)
                    .forEach(account -> account.add(-account.usedBytes));
        }
    }

    private static final class Share {
        final long limitBytes;
        long usedBytes;

        Share(long limitBytes) {
            this.limitBytes = limitBytes;
        }
    }

    /** Part of a share that one queue uses. */
    static final class Account {
        private final Share share;
        private long usedBytes;

        private Account(Share share) {
            this.share = share;
        }

        boolean hasRoomFor(long bytes) {
            long othersBytes = share.usedBytes - usedBytes;
            return usedBytes + bytes <= (share.limitBytes - othersBytes) / 2;
        }

        /** Returns whether the account could grow by this part of its size. */
        boolean mayGrowBy(double part) {
            return hasRoomFor((long) (usedBytes * part));
        }

        /** Counts memory, also above the limit. A negative number returns it. */
        void add(long bytes) {
            usedBytes += bytes;
            share.usedBytes += bytes;
        }
    }

    /** Creates the shares. They leave an eighth for reads and deliveries in progress. */
    public QueueMemory(long maxBytes) {
        tasks = new Share(maxBytes / 16 * 9);
        workers = new Share(maxBytes / 16);
        records = new Share(maxBytes / 64 * 13);
        endings = new Share(maxBytes / 32);
        links = new Share(maxBytes / 64);
    }

    public long usedBytes() {
        return tasks.usedBytes
                + workers.usedBytes
                + records.usedBytes
                + endings.usedBytes
                + links.usedBytes;
    }

    Accounts open() {
        return new Accounts(
                new Account(tasks),
                new Account(workers),
                new Account(records),
                new Account(endings),
                new Account(links));
    }

    static LogFailure exceeded(String what, String remedy) {
        return LogFailure.of(
                LogError.OVERLOADED,
                "the queue's coordinator has no memory for %s: %s, or raise %s"
                        .formatted(what, remedy, SETTING));
    }
}
