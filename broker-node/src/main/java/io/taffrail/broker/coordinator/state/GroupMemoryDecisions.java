// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.TopicImage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the state of consumer groups may grow within the broker's memory limits (G18).
 * Each method returns the reason for a refusal, or empty. A change that needs no more memory is
 * never refused.
 *
 * <p>Without limits, a client that uses a new group id for each start would fill the heap, and a
 * restart would load it all again. A coordinator judges an owner's share by its own groups alone,
 * because group ids are spread evenly over the coordinators.
 */
public final class GroupMemoryDecisions {
    /** Topics that an owner may always bring back to a new coordinator, which knows only some. */
    private static final int RETURNING_BYTES = 4_096;

    /** An owner with less than this part of the room at one coordinator has no share to keep to. */
    private static final int FEW = 256;

    private GroupMemoryDecisions() {}

    /** Checks more stored bytes. New groups leave a quarter of the share to the existing ones. */
    public static Optional<LogFailure> ofStored(
            CoordinatorResultBuilder draft, String groupId, long bytes) {
        GroupLimits limits = draft.limits();
        boolean exists = draft.table().group(groupId).isPresent();
        long growth = exists ? bytes : bytes + GroupHeapSizes.ofGroup(groupId, List.of());
        long limit =
                exists ? limits.storedBytes() : GroupLimits.withoutReserve(limits.storedBytes());
        return growth <= 0 || draft.storedBytesOfBroker() + growth <= limit
                ? Optional.empty()
                : Optional.of(
                        limits.exceeded(
                                "consumer groups and their positions",
                                limit,
                                "delete unused groups"));
    }

    /**
     * Checks the first position of a group against the share of its owner, which is its principal
     * or else its topic. Group ids are spread evenly, so this coordinator's groups stand for all.
     */
    public static Optional<LogFailure> ofOwner(
            CoordinatorResultBuilder draft,
            String groupId,
            TopicId topicId,
            Optional<String> principal) {
        PositionCounts counts = draft.table().counts();
        long own =
                principal.isPresent()
                        ? counts.byCreator().getOrDefault(principal.get(), 0L)
                        : counts.byTopic().getOrDefault(topicId, 0L);
        long openBytes = GroupLimits.withoutReserve(draft.limits().storedBytes());
        long storedBytes = draft.storedBytesOfBroker();
        if (own <= openBytes / FEW
                || (double) own / counts.all() * storedBytes
                        < GroupLimits.SHARE_OF_FREE * (openBytes - storedBytes)
                || !draft.table().claims(groupId).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                draft.limits()
                        .exceeded(
                                "the consumer groups of "
                                        + principal.orElse(
                                                "topic "
                                                        + draft.topicName(
                                                                new PartitionId(topicId, 0))),
                                draft.limits().storedBytesOfOneOwner(),
                                "let programs keep their group id, delete unused groups, give their topic a group.expiry.ms"));
    }

    /** Checks positions without metadata for these partitions, some of which may have one. */
    public static Optional<LogFailure> ofPositions(
            CoordinatorResultBuilder draft, String groupId, Collection<PartitionId> partitions) {
        long missing =
                partitions.stream()
                        .filter(each -> draft.table().claim(groupId, each).isEmpty())
                        .count();
        return ofStored(draft, groupId, missing * GroupHeapSizes.CLAIM);
    }

    /** Checks a member that joins or returns, and the first positions of its group. */
    public static Optional<LogFailure> ofJoin(
            CoordinatorResultBuilder draft, CoordinatorEvent.Opened event) {
        return ofMember(draft, event).or(() -> ofFirstPositions(draft, event));
    }

    private static Optional<LogFailure> ofMember(
            CoordinatorResultBuilder draft, CoordinatorEvent.Opened event) {
        GroupRoster roster = draft.roster(event.groupId());
        Optional<MemberJoinOptions> before =
                roster.member(event.memberId()).map(GroupMemberSession::terms);
        long growth =
                GroupHeapSizes.ofMember(event.terms())
                        - before.map(GroupHeapSizes::ofMember).orElse(0L);
        if (growth
                <= (before.filter(MemberJoinOptions::isUnknown).isPresent()
                        ? RETURNING_BYTES
                        : 0)) {
            return Optional.empty();
        }
        return ofMembers(draft, roster.bytes(), growth);
    }

    /** Checks a lease that will occupy {@code bytes} in all, with the members that it reports. */
    public static Optional<LogFailure> ofLease(
            CoordinatorResultBuilder draft, String groupId, long bytes) {
        long before = draft.leaseBytes(groupId);
        return bytes <= before ? Optional.empty() : ofMembers(draft, before, bytes - before);
    }

    /** Checks more bytes for members. One group leaves half of the share to the others. */
    private static Optional<LogFailure> ofMembers(
            CoordinatorResultBuilder draft, long groupBytes, long growth) {
        GroupLimits limits = draft.limits();
        String remedy = "use fewer members or topics";
        if (groupBytes + growth > limits.memberBytes() / 2) {
            return Optional.of(
                    limits.exceeded("the members of one group", limits.memberBytes() / 2, remedy));
        }
        return draft.memberBytesOfBroker() + growth <= limits.memberBytes()
                ? Optional.empty()
                : Optional.of(
                        limits.exceeded("the members of all groups", limits.memberBytes(), remedy));
    }

    private static Optional<LogFailure> ofFirstPositions(
            CoordinatorResultBuilder draft, CoordinatorEvent.Opened event) {
        String groupId = event.groupId();
        if (!draft.table().claims(groupId).isEmpty()
                || !draft.roster(groupId).seeking().isEmpty()) {
            return Optional.empty();
        }
        List<TopicImage> topics =
                event.terms().topics().stream()
                        .flatMap(name -> draft.metadata().topic(name).stream())
                        .toList();
        long partitions = topics.stream().mapToLong(topic -> topic.partitions().size()).sum();
        return ofStored(draft, groupId, partitions * GroupHeapSizes.CLAIM)
                .or(() ->
                        topics.stream()
                                .findFirst()
                                .flatMap(topic ->
                                        ofOwner(
                                                draft,
                                                groupId,
                                                topic.topic().topicId(),
                                                event.terms().principal())));
    }
}
