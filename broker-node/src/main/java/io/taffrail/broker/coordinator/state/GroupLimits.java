// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/**
 * Divides the memory limit for all consumer groups on one broker between stored state, members and
 * requests (G18), and limits the duration of transactions. Each part has its own share of the
 * memory, so that groups still get members and commits when their stored state is full.
 *
 * @param maxBytes sum of the shares
 * @param transactionMs longest time for which a transaction may hold up readers (T8)
 */
public record GroupLimits(long maxBytes, long transactionMs) {
    /** Longest timeout that a writer may ask for. */
    public static final int MAX_TRANSACTION_MS = 900_000;

    /**
     * The same for a staged writer, if {@link #transactionMs} allows it. Flink asks for an hour.
     */
    public static final int MAX_STAGED_MS = 86_400_000;

    /** One owner's groups may have this multiple of the free room, so that others find some. */
    static final int SHARE_OF_FREE = 4;

    /** Key of {@link #maxBytes} in the configuration. */
    public static final String SETTING = "groups.max.bytes";

    /** Creates limits that shorten no timeout. */
    public GroupLimits(long maxBytes) {
        this(maxBytes, MAX_TRANSACTION_MS);
    }

    /** Returns the share of groups and their positions. */
    public long storedBytes() {
        return maxBytes / 3 * 2;
    }

    /** Returns the part of {@link #storedBytes} that writers may take. */
    public long writerBytes() {
        return storedBytes() / 2;
    }

    /** Returns the part of a share that is open to all. The rest is a reserve. */
    public static long withoutReserve(long shareBytes) {
        return shareBytes / 4 * 3;
    }

    /**
     * Returns the stored bytes from which a topic or principal that has them all gets no more
     * groups.
     */
    public long storedBytesOfOneOwner() {
        return withoutReserve(storedBytes()) / (SHARE_OF_FREE + 1) * SHARE_OF_FREE;
    }

    /** Returns the share of members. */
    public long memberBytes() {
        return maxBytes / 6;
    }

    /** Returns the share of requests and messages in progress. */
    public long requestBytes() {
        return maxBytes / 6;
    }

    /** Returns the failure for a client that needs more than a share has left. */
    public LogFailure exceeded(String what, long limitBytes, String remedy) {
        return LogFailure.of(
                LogError.OVERLOADED,
                "%s may take %d bytes on this broker, which is not enough: %s, or raise %s (%d)"
                        .formatted(what, limitBytes, remedy, SETTING, maxBytes));
    }
}
