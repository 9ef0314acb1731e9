// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.BrokerDescription;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.DirectoryDescription;
import java.util.List;
import java.util.Optional;

/** Broker as the pages show it. */
public record BrokerRow(BrokerSummary summary, Optional<BrokerDescription> details) {
    /**
     * Returns whether the broker itself does not answer. That shows before the controllers fence
     * it.
     */
    public boolean isSilent() {
        return details.filter(known -> known.appliedVersion().isEmpty()).isPresent();
    }

    public String state() {
        if (summary.state() != BrokerSummary.State.ACTIVE) {
            return ConsoleFormat.word(summary.state());
        }
        if (isSilent()) {
            return "no answer";
        }
        if (!summary.diskProblem().isEmpty()) {
            return "disk problem";
        }
        return summary.readOnly()
                ? "read-only"
                : summary.decommissioning() ? "decommissioning" : "active";
    }

    /** Returns the class of the state's colour. */
    public String tone() {
        return switch (state()) {
            case "active" -> "good";
            case "decommissioning", "shutting down" -> "warn";
            default -> "bad";
        };
    }

    /** Returns the directories whose sizes are known. */
    public List<DirectoryDescription> disks() {
        return details.stream()
                .flatMap(known -> known.directories().stream())
                .filter(disk -> disk.totalBytes() > 0)
                .toList();
    }
}
