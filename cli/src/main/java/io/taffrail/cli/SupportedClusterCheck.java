// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.model.cluster.FeatureLevel;

/**
 * Stops a command if the cluster's feature level is too low, and names the steps of the migration.
 * The command would otherwise report a false success.
 */
public final class SupportedClusterCheck {
    private SupportedClusterCheck() {}

    /** Describes the cluster, or fails with the upgrade steps if its feature level is too low. */
    public static ClusterDescription describe(Admin admin) throws CommandFailedException {
        ClusterDescription cluster = TaffrailClient.await(admin.describeCluster());
        if (cluster.featureLevel() < FeatureLevel.SERVED) {
            throw new CommandFailedException(
                    "the cluster has feature level %d, but this version needs %d. %s"
                            .formatted(
                                    cluster.featureLevel(),
                                    FeatureLevel.SERVED,
                                    FeatureLevel.MIGRATION_STEPS));
        }
        return cluster;
    }
}
