// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OptionalAnswer;
import io.taffrail.cli.Streams;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.QueueDescription;
import io.taffrail.client.admin.ReassignmentResult;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Change of a topic's replication factor, which reassigns its partitions. */
public final class ReplicationFactorChange {
    private final Admin admin;
    private final Streams streams;
    private final String topic;

    public ReplicationFactorChange(Admin admin, Streams streams, String topic) {
        this.admin = admin;
        this.streams = streams;
        this.topic = topic;
    }

    /**
     * Starts the reassignments.
     *
     * @param throttle in bytes per second; empty: unchanged
     * @throws CommandFailedException if a partition cannot have this many replicas
     */
    public void begin(int replicationFactor, OptionalLong throttle) throws CommandFailedException {
        List<PartitionReassignment> wanted =
                TaffrailClient.await(admin.planReplicationFactor(topic, replicationFactor))
                        .reassignments();
        if (wanted.isEmpty()) {
            if (throttle.isPresent()) { // for the copies that an earlier command has started
                TaffrailClient.await(admin.reassignPartitions(wanted, throttle, false));
            }
            streams.err().println("the replication factor is already " + replicationFactor);
            return;
        }
        Collection<ReassignmentResult> results =
                TaffrailClient.await(admin.reassignPartitions(wanted, throttle, false)).values();
        requireAccepted(results);
        long moving = results.stream().filter(result -> result.status().isPresent()).count();
        streams.err()
                .println(
                        moving == 0
                                ? "the replication factor is now " + replicationFactor
                                : "partitions that are changing to "
                                        + replicationFactor
                                        + " replicas: "
                                        + moving
                                        + ". 'taffrail cluster reassign --topic "
                                        + topic
                                        + " --watch' shows the progress");
        warnOfDeadTopics(replicationFactor);
    }

    private void warnOfDeadTopics(int replicationFactor) {
        for (QueueDescription queue : OptionalAnswer.of(admin.listQueues()).orElse(List.of())) {
            String dead = queue.settings().deadTopic();
            if (queue.settings().topic().equals(topic)
                    && OptionalAnswer.of(admin.describeTopic(dead))
                            .filter(found -> found.replicationFactor() < replicationFactor)
                            .isPresent()) {
                streams.err()
                        .warn(
                                "the dead letters of queue '%s' keep fewer replicas. Run 'taffrail topic alter %s --replication-factor %d' too"
                                        .formatted(queue.queue(), dead, replicationFactor));
            }
        }
    }

    private static void requireAccepted(Collection<ReassignmentResult> results)
            throws CommandFailedException {
        List<TaffrailException> refusals =
                results.stream().map(ReassignmentResult::error).flatMap(Optional::stream).toList();
        if (!refusals.isEmpty()) {
            String others = refusals.size() == 1 ? "" : "; rejected partitions: " + refusals.size();
            throw new CommandFailedException(
                    refusals.get(0).getMessage() + others, refusals.get(0));
        }
    }

    /**
     * Waits until the reassignments are finished, and shows their progress. Ctrl-C ends only the
     * waiting.
     */
    public void watch() throws CommandFailedException, InterruptedException {
        new ReassignmentWait(admin, streams).run(topic, partition -> true);
    }
}
