// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.queue;

import io.taffrail.client.admin.QueueDescription;
import java.util.Optional;

/** Warning for a reset or a deletion that ends a redrive. Pure. */
final class EndedRedrive {
    private EndedRedrive() {}

    static Optional<String> warning(QueueDescription before) {
        long returning = 0;
        long finished = 0;
        for (QueueDescription.Partition each : before.partitions()) {
            if (each.redriveOffset().isPresent()) {
                returning += each.redriveOffset().getAsLong() - each.unfinishedOffset();
                finished += each.nextOffset() - each.unfinishedOffset() - each.open();
            }
        }
        String text =
                "warning: this ends a redrive, so up to %d unfinished records are dead letters again"
                        .formatted(returning - finished);
        return returning == 0 ? Optional.empty() : Optional.of(text);
    }
}
