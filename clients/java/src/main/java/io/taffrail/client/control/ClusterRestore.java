// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Asks to restore the whole cluster, or one topic, from a backup (a recovery point in the object
 * store).
 *
 * @param clusterId whose points to use, or an empty text
 * @param topic the only one to restore, or an empty text
 * @param copyName name under which that topic is restored as a copy, or an empty text
 */
public record ClusterRestore(
        String clusterId,
        Optional<Instant> time,
        String topic,
        String copyName,
        boolean takeOver,
        boolean force,
        boolean acceptLoss) {
    /**
     * What a restore does.
     *
     * @param resumed whether an earlier call has begun it
     * @param groups number of those whose positions return with a single topic
     * @param queues those whose jobs or dead letters return with it
     */
    public record Plan(
            RecoveryPoint point,
            List<Topic> topics,
            int users,
            int rules,
            List<String> losses,
            List<String> warnings,
            boolean resumed,
            int groups,
            List<String> queues) {}

    /** Topic in a plan. */
    public record Topic(
            String name,
            int partitions,
            int replicas,
            long offsets,
            long fetchedBytes,
            boolean excluded) {}
}
