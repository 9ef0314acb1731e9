// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.journal.JournalReplay;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.recovery.LossSuspicion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Log as its node would find it after the replay of the journal (P25). No file is changed: the
 * records that only the journal has are held in memory. Not thread-safe.
 *
 * @param doubt sentence that says why acknowledged records may be missing at the end
 */
public record ReplayedLog(LogFiles files, Optional<String> doubt) {
    /** Reads the journal in {@code dataDirectory}, if the log may have records there. */
    public static ReplayedLog of(LogFiles log, Path dataDirectory) throws IOException {
        ReplayedLog replayed = new ReplayedLog(log, Optional.empty());
        if (log.checkpoint().map(LogCheckpointFile::dependsOnJournal).orElse(true)) {
            replayed = replay(log, dataDirectory);
            // A journal that is being written can look damaged, but not twice in the same place.
            // The segments of a running node have all records.
            if (replayed.doubt.isPresent()
                    && !replayed.doubt.equals(replay(log, dataDirectory).doubt)) {
                replayed = new ReplayedLog(log, Optional.empty());
            }
        }
        return replayed.doubt.isEmpty()
                ? new ReplayedLog(
                        replayed.files,
                        LossSuspicion.lossIn(log.files(), log.directory())
                                .map(LossSuspicion::meaning))
                : replayed;
    }

    private static ReplayedLog replay(LogFiles log, Path dataDirectory) throws IOException {
        FileSystem patched = new PatchedFiles(log.files());
        Optional<String> damage =
                JournalReplay.writeSegments(patched, dataDirectory, log.directory());
        return new ReplayedLog(
                new LogFiles(patched, log.directory(), log.partition()),
                damage.map(why -> "the log was not closed, and may lack its last records: " + why));
    }

    /** Verifies the log like {@link LogVerifier}. A doubt counts as damage. */
    public VerifyReport verify() throws IOException {
        VerifyReport report = LogVerifier.run(files);
        List<Finding> findings = new ArrayList<>(report.findings());
        doubt.ifPresent(
                what -> findings.add(new Finding(Finding.Severity.DAMAGE, "journal", what)));
        return new VerifyReport(
                report.partition(),
                report.logStartOffset(),
                report.logEndOffset(),
                report.knownDurableEndOffset(),
                report.segments(),
                List.copyOf(findings));
    }
}
