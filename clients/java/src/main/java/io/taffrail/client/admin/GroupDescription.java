// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Consumer group with its members and its progress.
 *
 * @param partitions ordered by topic and partition number
 * @param missingTopics topics for which members wait, because they do not exist
 */
public record GroupDescription(
        GroupSummary group,
        List<GroupMember> members,
        List<GroupProgress> partitions,
        List<String> missingTopics) {
    public GroupDescription {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
        missingTopics = List.copyOf(missingTopics);
    }
}
