// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogStep.Damage;
import io.taffrail.logstore.inspect.LogStep.Misplaced;

/**
 * Decides whether damage or a misplaced segment, which a command meets while it reads a log's
 * files, may hide acknowledged records.
 */
final class LogGapCheck {
    private LogGapCheck() {}

    /**
     * Returns whether a step may hide acknowledged records from offset {@code first} on.
     *
     * @param knownEnd offset below which all records were on disk
     */
    static boolean hidesRecords(LogStep step, long first, long knownEnd) {
        if (!(step instanceof Damage damage)) {
            // A walk begins in the last segment that starts at or below the first offset. So a
            // misplaced one starts above it, and the gap or the skipped file always counts.
            return step instanceof Misplaced;
        }
        if (damage.isUnfinishedAppend() && damage.expectedOffset() >= knownEnd) {
            return false; // in progress or interrupted by a crash: none of it was acknowledged
        }
        return damage.nextOffset().isEmpty() || damage.nextOffset().getAsLong() > first;
    }
}
