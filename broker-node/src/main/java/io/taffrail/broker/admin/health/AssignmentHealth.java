// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MoveObstacles;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the health problems that unfinished reassignments cause: partitions with too few replicas,
 * reassignments that cannot end, and other replicas that a reassignment's throttle slows down. Each
 * method walks over all partitions.
 */
public final class AssignmentHealth {
    private AssignmentHealth() {}

    /** Returns the number of partitions with fewer replicas than their topic should have. */
    public static int countLacking(MetadataImage image) {
        return topics(image).mapToInt(topic -> topic.lackingReplicas().size()).sum();
    }

    static Optional<HealthProblem> lackingReplicas(MetadataImage image) {
        List<TopicImage> topics =
                topics(image).filter(topic -> !topic.lackingReplicas().isEmpty()).toList();
        if (topics.isEmpty()) {
            return Optional.empty();
        }
        List<PartitionEntry> lacking =
                topics.stream().flatMap(topic -> topic.lackingReplicas().stream()).toList();
        String advice =
                "a change of replicas was cancelled, or covered only some partitions. Run 'taffrail topic alter %s --replication-factor %d'%s"
                        .formatted(
                                topics.get(0).topic().name(),
                                topics.get(0).topic().replicationFactor(),
                                topics.size() > 1 ? ", and do the same for the other topics" : "");
        return Optional.of(
                describe(
                        HealthKind.PARTITIONS_LACK_REPLICAS,
                        lacking,
                        "with fewer replicas than the replication factor",
                        advice,
                        image));
    }

    /**
     * Returns a notice. The broker or the missing leader that is the cause is a problem already.
     */
    static Optional<HealthProblem> stalledMoves(MetadataImage image) {
        List<PartitionEntry> stalled =
                topics(image)
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(each -> MoveObstacles.isStalled(each, image))
                        .toList();
        if (stalled.isEmpty()) {
            return Optional.empty();
        }
        Set<Integer> awaited = new TreeSet<>();
        stalled.forEach(each -> awaited.addAll(MoveObstacles.awaitedBrokers(each, image)));
        String advice =
                awaited.isEmpty()
                        ? "there is no leader to copy from. Start the brokers that have the records"
                        : "the brokers "
                                + awaited
                                + " are down, full or without their disk. Repair or decommission them, or run 'taffrail cluster reassign' with --to or --cancel";
        return Optional.of(
                describe(
                        HealthKind.MOVES_STALLED,
                        stalled,
                        "whose reassignment cannot end",
                        advice,
                        image));
    }

    /**
     * Returns a notice if the throttle of moves also slows replicas that are not part of a move.
     */
    static Optional<HealthProblem> throttledRepairs(MetadataImage image) {
        long limit = image.moveThrottleInEffect().orElse(0);
        if (limit == 0) {
            return Optional.empty();
        }
        List<PartitionEntry> slowed =
                topics(image)
                        .flatMap(topic -> topic.partitions().stream())
                        .filter(each -> isCatchingUp(each, image))
                        .toList();
        String advice =
                "while partitions move, each broker receives at most %d bytes per second for all its replicas that are not in sync. Raise the limit with 'taffrail cluster reassign --throttle BYTES'"
                        .formatted(limit);
        return slowed.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        describe(
                                HealthKind.REPAIRS_THROTTLED,
                                slowed,
                                "catching up under the throttle of a reassignment",
                                advice,
                                image));
    }

    private static boolean isCatchingUp(PartitionEntry partition, MetadataImage image) {
        return partition.leader().isPresent()
                && partition.replicas().stream()
                        .filter(partition::isOutOfSync)
                        .flatMap(replica -> image.broker(replica.brokerId()).stream())
                        .anyMatch(broker -> !broker.fenced() && !broker.readOnly());
    }

    private static Stream<TopicImage> topics(MetadataImage image) {
        return image.topicIdsByName().values().stream().map(id -> image.topic(id).orElseThrow());
    }

    private static HealthProblem describe(
            HealthKind kind,
            List<PartitionEntry> partitions,
            String state,
            String advice,
            MetadataImage image) {
        String summary =
                ProblemSummaries.ofPartitions(
                        partitions,
                        state,
                        each ->
                                image.topic(each.topicId()).orElseThrow().topic().name()
                                        + "-"
                                        + each.partition());
        return kind.problem(summary, advice);
    }
}
