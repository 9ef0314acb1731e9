// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.coordinator.GroupFigures;
import io.taffrail.controller.placement.ReplicaCensus;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.ReplicaLimits;
import java.util.function.Supplier;

/** Sources of the use of each {@link Budget}. */
final class NodeBudgets {
    private NodeBudgets() {}

    static void addOfCluster(
            BudgetWatch watch, Supplier<MetadataImage> image, ReplicaLimits limits) {
        watch.add(
                Budget.CLUSTER_REPLICAS,
                () -> (double) new ReplicaCensus(image.get()).inCluster() / limits.cluster());
        watch.add(Budget.ACCESS_RULES, () -> useOf(image.get().access()));
    }

    static void addOfBroker(BudgetWatch watch, Broker broker, ReplicaLimits limits) {
        watch.add(
                Budget.BROKER_REPLICAS,
                () -> (double) broker.replicas().counts().all() / limits.broker());
        watch.add(Budget.PRODUCERS, broker::producerUse);
        watch.add(Budget.TRANSACTIONS, broker::transactionUse);
        GroupFigures groups = broker.groupFigures();
        watch.add(Budget.GROUPS, () -> groups.use().groups());
        watch.add(Budget.GROUP_MEMBERS, () -> groups.use().members());
        watch.add(Budget.WRITERS, () -> groups.use().writers());
    }

    private static double useOf(AccessPolicy access) {
        return (double) (access.rules().size() + access.quotas().size()) / AccessPolicy.MAX_SIZE;
    }
}
