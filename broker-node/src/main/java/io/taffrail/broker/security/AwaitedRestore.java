// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.tier.BackupMetadata;
import java.util.Optional;

/**
 * Decides whether an empty cluster may be about to get the users and access rules of a lost cluster
 * from a backup (B25). The lost cluster's applications still connect, and Kafka's clients take a
 * refusal for final. So they get an error that they retry. Pure.
 *
 * @param takesBackups whether this node has {@code backup.interval.ms}
 */
record AwaitedRestore(boolean takesBackups) {
    /** Returns an error that clients retry, if the cluster may not have its rules yet. */
    Optional<LogFailure> ofRules(MetadataImage image) {
        return isPossible(image) ? failure("access rules") : Optional.empty();
    }

    /** Does the same for its users. */
    Optional<LogFailure> ofUsers(MetadataImage image) {
        return isPossible(image) && image.access().users().isEmpty()
                ? failure("users")
                : Optional.empty();
    }

    private boolean isPossible(MetadataImage image) {
        BackupMetadata backups = image.tiers().backups();
        boolean isUnused = backups.origin().isEmpty() && !image.access().hasGrants();
        // A restore creates the users first, then the rules, and then the topics (B11).
        return takesBackups
                && (isUnused || backups.isCreating())
                && image.topicIdsByName().keySet().stream().allMatch(TopicEntry::isInternal);
    }

    private static Optional<LogFailure> failure(String missing) {
        return Optional.of(
                LogFailure.of(
                        LogError.LEADER_UNKNOWN,
                        "the cluster has no %s and no topics yet: create them, or run 'taffrail cluster restore'"
                                .formatted(missing)));
    }
}
