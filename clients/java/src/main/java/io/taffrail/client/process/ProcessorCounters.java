// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.ConsumerStats;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts a processor's processed records, failed attempts, dead letters and skipped records, for
 * its statistics. Thread-safe.
 */
final class ProcessorCounters {
    final LongAdder processed = new LongAdder();
    final LongAdder failedAttempts = new LongAdder();
    final LongAdder deadLetters = new LongAdder();
    final LongAdder skipped = new LongAdder();
    volatile int retrying;
    volatile String lastError; // null if there was none

    ConsumerStats addTo(ConsumerStats member) {
        return new ConsumerStats(
                member.healthy(),
                member.lastError() != null ? member.lastError() : lastError,
                processed.sum(),
                failedAttempts.sum(),
                retrying,
                deadLetters.sum(),
                skipped.sum(),
                member.lostPartitions(),
                member.lag(),
                member.partitions());
    }
}
