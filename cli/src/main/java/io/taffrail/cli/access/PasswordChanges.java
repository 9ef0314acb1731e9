// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import static io.taffrail.client.TaffrailClient.await;

import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.SupportedClusterCheck;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramSalt;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.UserChange;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.Map;

/**
 * Maker of changes to the passwords in one cluster. A user keeps its salts, which may be from
 * Kafka's tools or from the cluster before a restore. So the same password gives the same change,
 * and a new one can work beside the old one (U9). Immutable.
 */
public final class PasswordChanges {
    private final ClusterDescription cluster;
    private final Map<String, Map<ScramVariant, ScramSalt>> salts;

    private PasswordChanges(
            ClusterDescription cluster, Map<String, Map<ScramVariant, ScramSalt>> salts) {
        this.cluster = cluster;
        this.salts = salts;
    }

    /** Asks the cluster for the salts of its users. */
    public static PasswordChanges read(RemoteAdmin admin) throws CommandFailedException {
        return new PasswordChanges(
                SupportedClusterCheck.describe(admin), await(admin.access().salts()));
    }

    /** Returns the change after which only this password works. */
    public UserChange set(Password password) {
        return UserChange.set(password.user(), verifiersOf(password));
    }

    /** Returns the change after which only these two work. */
    public UserChange set(Password password, Password old) throws CommandFailedException {
        requireOldPasswords();
        return UserChange.set(password.user(), verifiersOf(password), verifiersOf(old));
    }

    /** Returns the change after which this password works beside the present one. */
    public UserChange rotate(Password password) throws CommandFailedException {
        requireOldPasswords();
        return UserChange.rotate(password.user(), verifiersOf(password));
    }

    UserChange revokeOld(String user) throws CommandFailedException {
        requireOldPasswords();
        return UserChange.revokeOld(user);
    }

    private List<ScramPasswordVerifier> verifiersOf(Password password) {
        Map<ScramVariant, ScramSalt> present = salts.getOrDefault(password.user(), Map.of());
        ScramSalt usual = ScramSalt.usual(cluster.clusterId(), password.user());
        return password.verifiers(mechanism -> present.getOrDefault(mechanism, usual));
    }

    /** Names the cause, which the refusal by a node of 1.1 would not. */
    private void requireOldPasswords() throws CommandFailedException {
        if (cluster.featureLevel() < FeatureLevel.OLD_PASSWORDS) {
            throw new CommandFailedException(
                    "this cluster cannot keep an old password yet: upgrade all nodes, then run 'taffrail cluster finalize'");
        }
    }
}
