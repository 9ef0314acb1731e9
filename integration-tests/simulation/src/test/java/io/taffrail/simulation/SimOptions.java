// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.broker.coordinator.StoredGroups;
import io.taffrail.broker.coordinator.decide.GroupBug;
import io.taffrail.simulation.queues.QueueOptions;
import io.taffrail.simulation.tiers.TierOptions;
import java.util.Map;
import java.util.Optional;

/**
 * Size of a cluster and settings of its topic.
 *
 * @param flush of the topic: {@code commit} or {@code os}
 * @param group bug of the coordinators, which may be {@code NONE}; empty if no group reads
 * @param writers whether clients run transactions; not together with {@code group}
 * @param tier how its topics are tiered; empty if they are not
 * @param queue work queue on its topic, if any; not together with {@code group} or {@code writers}
 */
public record SimOptions(
        int controllers,
        int brokers,
        int partitions,
        int replicationFactor,
        int minIsr,
        String flush,
        Optional<GroupBug> group,
        boolean writers,
        Optional<TierOptions> tier,
        Optional<QueueOptions> queue) {
    /** Id of the group that members, writers and the queue use. */
    public static final String GROUP = "billing";

    /** The partition of {@code __groups} that holds {@link #GROUP}. */
    public static final int GROUP_PARTITION = StoredGroups.partitionOf(GROUP);

    /** Creates the options of a cluster without a consumer group and writers. */
    public SimOptions(
            int controllers,
            int brokers,
            int partitions,
            int replicationFactor,
            int minIsr,
            String flush) {
        this(
                controllers,
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                flush,
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.empty());
    }

    /** One controller, one broker, one replica. */
    public static final SimOptions ALONE = new SimOptions(1, 1, 1, 1, 1, "commit");

    /** Cluster as most operators run it. */
    public static final SimOptions USUAL = new SimOptions(3, 3, 2, 3, 2, "commit");

    /** Cluster with one broker more than replicas, so that replicas can be moved. */
    public static final SimOptions ROOMY = USUAL.withBrokers(4);

    public SimOptions withFlush(String policy) {
        return new SimOptions(
                controllers,
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                policy,
                group,
                writers,
                tier,
                queue);
    }

    public SimOptions withBrokers(int count) {
        return new SimOptions(
                controllers,
                count,
                partitions,
                replicationFactor,
                minIsr,
                flush,
                group,
                writers,
                tier,
                queue);
    }

    public SimOptions withGroup(GroupBug bug) {
        return new SimOptions(
                controllers,
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                flush,
                Optional.of(bug),
                writers,
                tier,
                queue);
    }

    public SimOptions withWriters() {
        return new SimOptions(
                controllers,
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                flush,
                group,
                true,
                tier,
                queue);
    }

    public SimOptions withTier(TierOptions tiered) {
        return new SimOptions(
                controllers,
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                flush,
                group,
                writers,
                Optional.of(tiered),
                queue);
    }

    public SimOptions withQueue(QueueOptions work) {
        return new SimOptions(
                controllers,
                brokers,
                partitions,
                replicationFactor,
                minIsr,
                flush,
                group,
                writers,
                tier,
                Optional.of(work));
    }

    /** Returns whether the faults may lose acknowledged records that are not uploaded. */
    public boolean isLossy() {
        return tier.filter(TierOptions::lossy).isPresent();
    }

    /** Returns the settings that make a topic tiered, or none. */
    public Map<String, String> tierConfigs() {
        return tier.map(TierOptions::configs).orElse(Map.of());
    }
}
