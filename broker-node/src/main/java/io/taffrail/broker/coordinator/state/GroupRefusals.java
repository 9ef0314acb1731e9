// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/**
 * Builds the errors that the decisions about groups and about transactional producers have in
 * common: an unknown group or partition, an invalid group id, and a kind of group that this version
 * cannot serve.
 */
public final class GroupRefusals {
    private GroupRefusals() {}

    public static LogFailure unknown(String groupId) {
        return LogFailure.of(LogError.UNKNOWN_GROUP, "group " + groupId + " does not exist");
    }

    /** Returns the failure for a partition that this broker does not know, perhaps not yet. */
    public static LogFailure unknown(PartitionId partition) {
        return LogFailure.of(
                LogError.UNKNOWN_TOPIC,
                "topic %s has no partition %d"
                        .formatted(partition.topicId(), partition.partition()));
    }

    /** Returns why a client can neither use nor create a group, if that is so. */
    public static Optional<LogFailure> unusable(CoordinatorResultBuilder draft, String groupId) {
        Optional<GroupEntry> group = draft.table().group(groupId);
        if (group.isPresent()) {
            return group.get().isSupported() ? Optional.empty() : Optional.of(wrongKind(groupId));
        }
        return groupId.chars().anyMatch(Character::isISOControl)
                ? Optional.of(
                        LogFailure.invalidArgument(
                                "group_id", "must not contain control characters"))
                : Optional.empty();
    }

    public static LogFailure wrongKind(String groupId) {
        return LogFailure.of(
                LogError.WRONG_GROUP_KIND,
                "group %s is of a kind that this broker does not know".formatted(groupId));
    }
}
