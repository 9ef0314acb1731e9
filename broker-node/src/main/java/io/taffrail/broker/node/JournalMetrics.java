// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.logstore.journal.Journal;
import io.taffrail.logstore.journal.JournalStatus;
import java.util.Locale;

/**
 * Registers the metrics of a broker's journal, which lets many logs share one fsync: its state, its
 * used size and its capacity.
 */
final class JournalMetrics {
    private JournalMetrics() {}

    static void register(MeterRegistry registry, Journal journal) {
        for (JournalStatus.State state : JournalStatus.State.values()) {
            Gauge.builder("taffrail.journal.state", () -> journal.status().state() == state ? 1 : 0)
                    .description(
                            "1 for the state of the journal, else 0: in_use, off, full, failed or kept")
                    .tag("state", state.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
        Gauge.builder("taffrail.journal.used.bytes", () -> journal.status().usedBytes())
                .description("Size of the journal's blocks that a start after a crash would replay")
                .register(registry);
        Gauge.builder("taffrail.journal.capacity.bytes", () -> journal.status().capacityBytes())
                .description("Size at which the journal is full")
                .register(registry);
    }
}
