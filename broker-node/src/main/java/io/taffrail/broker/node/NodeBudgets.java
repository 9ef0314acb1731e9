// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.groups.service.GroupFigures;
import io.taffrail.controller.placement.ReplicaCensus;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.ReplicaLimits;
import java.util.function.Supplier;

/** Sources of the use of each {@link Budget}. */
final class NodeBudgets {
    private NodeBudgets() {}

    static void addOfCluster(
            BudgetWatch watch, Supplier<MetadataImage> image, ReplicaLimits limits) {
        ReplicaCount replicas = new ReplicaCount();
        watch.add(
                Budget.CLUSTER_REPLICAS,
                () -> (double) replicas.in(image.get()) / limits.cluster());
        watch.add(Budget.ACCESS_RULES, () -> useOfRules(image.get()));
    }

    static void addOfBroker(BudgetWatch watch, Broker broker, ReplicaLimits limits) {
        watch.add(
                Budget.BROKER_REPLICAS,
                () -> (double) broker.replicas().counts().all() / limits.broker());
        watch.add(Budget.PRODUCERS, broker::producerUse, broker::producerUseAtMost);
        watch.add(Budget.TRANSACTIONS, broker::transactionUse);
        GroupFigures groups = broker.groupFigures();
        watch.add(Budget.GROUPS, () -> groups.use().groups());
        watch.add(Budget.GROUP_MEMBERS, () -> groups.use().members());
        watch.add(Budget.WRITERS, () -> groups.use().writers());
    }

    private static double useOfRules(MetadataImage image) {
        return (double) image.access().size() / AccessPolicy.maxSizeAt(image.featureLevel());
    }

    /** Number of replicas in the cluster, which is counted once for each image. Thread-safe. */
    private static final class ReplicaCount {
        private MetadataVersion counted = MetadataImage.EMPTY.version();
        private int replicas;

        synchronized int in(MetadataImage image) {
            if (!image.version().equals(counted)) {
                counted = image.version();
                replicas = new ReplicaCensus(image).inCluster();
            }
            return replicas;
        }
    }
}
