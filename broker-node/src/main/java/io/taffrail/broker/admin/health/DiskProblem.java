// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.model.cluster.BrokerEntry;
import java.util.List;
import java.util.Optional;

/** Explanations for operators of a disk that hangs or has failed (P10, P18). */
public final class DiskProblem {
    private static final String SLOW =
            "the disk does not answer: a write or an fsync hangs. The broker continues by itself"
                    + " when the disk answers";
    private static final String FAILED =
            "the data directory is offline because its disk failed. Check the disk and restart the"
                    + " node, which then verifies its logs";

    private DiskProblem() {}

    /** Returns the problem that this broker has found in its own directories. */
    public static Optional<String> found(DirectoryReport report) {
        List<DirectoryReport.Use> uses =
                report.directories().stream().map(DirectoryReport.Directory::use).toList();
        if (uses.contains(DirectoryReport.Use.OFFLINE)) {
            return Optional.of(FAILED);
        }
        return uses.contains(DirectoryReport.Use.SLOW) ? Optional.of(SLOW) : Optional.empty();
    }

    /** Returns the problem that the metadata records for a broker. */
    public static Optional<String> recorded(BrokerEntry broker) {
        return broker.directories().stream().anyMatch(BrokerEntry.Directory::offline)
                ? Optional.of(FAILED)
                : Optional.empty();
    }
}
