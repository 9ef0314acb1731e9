// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalInt;

/** Receiver of reports about faulty replicas and disks of this broker. Must not block. */
public interface ReplicaFaults {
    /**
     * Report of a replica about its own fault (P17, P19).
     *
     * @param leaderEpoch newest leader epoch that this broker knows
     * @param lastEpoch epoch of the log's last entry; empty if the log is empty
     * @param shortened true if durable bytes are missing from the log's end or from the journal
     */
    record Report(
            TopicPartition partition,
            int leaderEpoch,
            ReplicaFault fault,
            OptionalInt lastEpoch,
            long logEndOffset,
            boolean shortened) {
        public Report(
                TopicPartition partition,
                int leaderEpoch,
                ReplicaFault fault,
                OptionalInt lastEpoch,
                long logEndOffset) {
            this(partition, leaderEpoch, fault, lastEpoch, logEndOffset, false);
        }
    }

    /** Called when a replica has found a fault, or has none any longer. */
    void reported(Report report);

    /**
     * Reports like {@link #reported(Report)}. Runs {@code onAccepted} if the controller accepts it.
     */
    default void reported(Report report, Runnable onAccepted) {
        reported(report);
        onAccepted.run();
    }

    /**
     * Called when a replica cannot store what its leader sends, because the disk is full or this
     * process has no file descriptor left. Called again at each attempt.
     *
     * @param message what is missing, for the operator
     */
    void directoryFull(TopicPartition partition, String message);

    /** Called while a write or an fsync hangs. {@code duration} is the time so far (P10). */
    void directorySlow(TopicPartition partition, Duration duration);

    /**
     * Called when a write or an fsync failed. Nothing in the data directory can be trusted then
     * (P18).
     */
    void directoryFailed(TopicPartition partition, IOException cause);
}
