// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.backup;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.Plural;
import io.taffrail.cli.ProgressLine;
import io.taffrail.cli.Streams;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.control.BackupCalls;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Wait until the brokers have fetched the records of a restore. They go on if this process ends.
 */
final class RestoreProgress {
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration LINE_EVERY = Duration.ofSeconds(30);

    private final Streams streams;
    private final BackupCalls calls;
    private final ProgressLine line;
    private final Set<String> reported = new HashSet<>();
    private long lines;

    RestoreProgress(Streams streams, BackupCalls calls) {
        this.streams = streams;
        this.calls = calls;
        this.line = new ProgressLine(streams);
    }

    /** Returns when all partitions work. Fails if a broker has met a damaged object. */
    void await() throws CommandFailedException, InterruptedException {
        try {
            while (!isDone()) {
                TimeUnit.MILLISECONDS.sleep(PAUSE.toMillis());
            }
        } finally {
            line.end();
        }
    }

    private boolean isDone() throws CommandFailedException {
        DescribeClusterResponse cluster;
        try {
            cluster = TaffrailClient.await(calls.progress());
        } catch (TaffrailException e) {
            throw CommandFailedException.withNote(
                    e, "The brokers go on with the restore. Repeat this command to wait for it");
        }
        int left = cluster.getBackup().getRestoringPartitionCount();
        // A broker that lags may not know of the restore yet.
        if (left == 0
                && cluster.getVerdict().getProblemsList().stream()
                        .noneMatch(problem -> is(problem, HealthKind.RESTORE_INCOMPLETE))) {
            return true;
        }
        for (HealthProblem problem : cluster.getVerdict().getProblemsList()) {
            String text = problem.getSummary() + ": " + problem.getAdvice();
            if (is(problem, HealthKind.RESTORE_DAMAGED)) {
                throw new CommandFailedException(
                        text + ". The brokers go on with the other partitions");
            }
            if (!is(problem, HealthKind.RESTORE_INCOMPLETE)
                    && !is(problem, HealthKind.BACKUP_OLD)
                    && reported.add(problem.getKind())) {
                line.end();
                streams.err().warn(text);
            }
        }
        show("waiting for the records of " + Plural.of(left, "partition"));
        return false;
    }

    private static boolean is(HealthProblem problem, HealthKind kind) {
        return problem.getKind().equals(kind.label());
    }

    private void show(String text) {
        line.show(nanos -> text);
        if (!streams.terminal() && line.elapsedNanos() / LINE_EVERY.toNanos() > lines) {
            lines++;
            streams.err().println(text);
        }
    }
}
