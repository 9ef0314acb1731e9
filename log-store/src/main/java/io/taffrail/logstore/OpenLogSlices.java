// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.model.Clock;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the {@link LogSlice}s that readers hold open in one log, and closes those that have been
 * idle for too long. Thread-safe.
 */
final class OpenLogSlices {
    /** Check of a slice whose bytes could not be read. */
    interface Verifier {
        /** Returns whether the slice is damaged, and reports that to its log. */
        boolean findsDamage(LogSlice slice) throws IOException;
    }

    private final Clock clock;
    private final Verifier verifier;
    private final Runnable onOpened;
    private final Set<LogSlice> open = ConcurrentHashMap.newKeySet();

    OpenLogSlices(Clock clock, Verifier verifier, Runnable onOpened) {
        this.clock = clock;
        this.verifier = verifier;
        this.onOpened = onOpened;
    }

    boolean findsDamage(LogSlice slice) throws IOException {
        return verifier.findsDamage(slice);
    }

    void add(LogSlice slice) {
        open.add(slice);
        onOpened.run();
    }

    void remove(LogSlice slice) {
        open.remove(slice);
    }

    int count() {
        return open.size();
    }

    long nanoTime() {
        return clock.nanoTime();
    }

    int revokeIdle(long idleNanos) {
        if (open.isEmpty()) {
            return 0;
        }
        long now = clock.nanoTime();
        int revoked = 0;
        for (LogSlice slice : open) {
            if (slice.idleNanos(now) >= idleNanos) {
                slice.close();
                revoked++;
            }
        }
        return revoked;
    }
}
