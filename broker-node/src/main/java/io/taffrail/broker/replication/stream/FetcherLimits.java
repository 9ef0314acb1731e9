// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import java.time.Duration;

/**
 * Limits and timeouts of followers.
 *
 * @param inSyncCreditBytes bytes that may be in flight on a stream of in-sync replicas. One entry
 *     may exceed it
 * @param catchUpCreditBytes the same for replicas that catch up
 * @param firstWord maximum time until a leader's first message, including the connection
 * @param silence time without a message after which the follower ends the stream (P12)
 * @param unreachable time without a message after which the follower reports the leader (P9)
 */
public record FetcherLimits(
        long inSyncCreditBytes,
        long catchUpCreditBytes,
        Duration firstWord,
        Duration silence,
        Duration unreachable) {
    public static final FetcherLimits DEFAULT =
            new FetcherLimits(
                    16L << 20,
                    8L << 20,
                    Duration.ofSeconds(3),
                    Duration.ofSeconds(1),
                    Duration.ofSeconds(2));

    public FetcherLimits {
        require(inSyncCreditBytes >= 1, "inSyncCreditBytes", inSyncCreditBytes);
        require(catchUpCreditBytes >= 1, "catchUpCreditBytes", catchUpCreditBytes);
        require(silence.toMillis() >= 1, "silence", silence);
        require(firstWord.compareTo(silence) >= 0, "firstWord", firstWord);
        require(unreachable.toMillis() >= 1, "unreachable", unreachable);
    }

    long creditBytes(ReplicationTrafficClass traffic) {
        return traffic == ReplicationTrafficClass.IN_SYNC ? inSyncCreditBytes : catchUpCreditBytes;
    }

    private static void require(boolean holds, String what, Object value) {
        if (!holds) {
            throw new IllegalArgumentException(what + " must not be " + value);
        }
    }
}
