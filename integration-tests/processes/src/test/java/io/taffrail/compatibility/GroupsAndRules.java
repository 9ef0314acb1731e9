// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.Position;
import io.taffrail.client.Admin;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupReset;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.load.NodeChannel;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Consumer groups, access rules and quotas in {@link ReleasedData}. They are written in two rounds,
 * so that both the controller's snapshot and its log contain some.
 */
final class GroupsAndRules {
    private static final List<String> ROUNDS = List.of("early", "late");
    private static final String TOPIC = ReleasedData.PLAIN;
    private static final List<String> OTHER_GROUPS =
            List.of(
                    KafkaGroup.ID,
                    RecordedTransactions.TOPIC,
                    RecordedAborts.TOPIC,
                    RecordedTier.TOPIC);

    private GroupsAndRules() {}

    /** Returns an odd group id that the release accepts, and that must stay usable. */
    private static String odd(Release release) {
        return release == Release.SECOND ? "odd\tid " : "odd id/ü ";
    }

    private static List<AccessRule> rules(Release release, String round) {
        // Only the second release accepts a rule that nothing can match. It must stay readable.
        String written = release == Release.SECOND ? "topic:cannot,match" : "topic:other";
        return List.of(
                AccessRule.parse("token:" + round, "read", "topic:" + TOPIC),
                AccessRule.parse("token:" + round, "read", "group:read-*"),
                AccessRule.parse("cert:" + round + "*", "admin", "cluster"),
                AccessRule.parse("cert:" + round, "write", written));
    }

    private static Quota quota(String round) {
        return new Quota(NamePattern.parse("token:" + round + "*"), 1_000_000, 2_000_000, 3_000);
    }

    /** Writes round 0 or 1. */
    static void write(Release release, NodeProcess node, int number) {
        String round = ROUNDS.get(number);
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            Admin admin = client.admin();
            await(
                    admin.alterAccess(
                            new AccessChange(
                                    rules(release, round), List.of(), List.of(quota(round)))));
            for (String kind : List.of("read-", "reset-", "deleted-")) {
                assertThat(processOne(client, kind + round)).isZero();
            }
            await(admin.resetGroup(GroupReset.to("reset-" + round, StartFrom.offset(5))));
            await(admin.deleteGroup("deleted-" + round));
        }
        commit(node, odd(release) + round, 7);
    }

    private static void commit(NodeProcess node, String group, long offset) {
        GroupPosition.Builder position =
                GroupPosition.newBuilder()
                        .setTopic(TOPIC)
                        .setMetadata("note")
                        .setPosition(Position.newBuilder().setOffset(offset));
        try (NodeChannel channel = NodeChannel.to(node)) {
            CommitRequest request =
                    CommitRequest.newBuilder().setGroupId(group).addPositions(position).build();
            assertThat(channel.groups().commit(request).getResults(0).getCode()).isZero();
        }
    }

    /** Checks that the node has all that was written, and nothing else. */
    static void check(Release release, Admin admin) {
        AccessPolicy policy = await(admin.describeAccess());
        assertThat(policy.rules())
                .filteredOn(rule -> !RecordedUsers.RULES.contains(rule))
                .containsExactlyInAnyOrderElementsOf(
                        ROUNDS.stream().flatMap(round -> rules(release, round).stream()).toList());
        assertThat(policy.quotas())
                .containsExactlyElementsOf(ROUNDS.stream().map(GroupsAndRules::quota).toList());
        for (String round : ROUNDS) {
            assertThat(
                            Stream.of("read-", "reset-", odd(release))
                                    .map(kind -> progress(admin, kind + round).offset()))
                    .containsExactly(1L, 5L, 7L);
            assertThat(progress(admin, odd(release) + round).metadata()).isEqualTo("note");
        }
        assertThat(await(admin.listGroups("")))
                .filteredOn(group -> !OTHER_GROUPS.contains(group.groupId()))
                .filteredOn(group -> !KafkaTransactions.GROUPS.contains(group.groupId()))
                .hasSize(6);
    }

    /** Checks that members continue at the stored positions. */
    static void continueReading(Release release, TaffrailClient client) {
        assertThat(processOne(client, "reset-early")).isEqualTo(5);
        assertThat(processOne(client, odd(release) + "late")).isEqualTo(7);
        assertThat(progress(client.admin(), odd(release) + "late").offset()).isEqualTo(8);
    }

    private static GroupProgress progress(Admin admin, String group) {
        return await(admin.describeGroup(group)).partitions().get(0);
    }

    /** Commits the next record of a group, and returns its offset. */
    static long processOne(TaffrailClient client, String group) {
        GroupConsumerSettings manual = GroupConsumerSettings.defaults().withAutoCommit(false);
        try (GroupConsumer member = client.newGroupConsumer(group, List.of(TOPIC), manual)) {
            ConsumerRecord first = member.poll(Duration.ofSeconds(60)).get(0);
            member.commit(first);
            return first.offset();
        }
    }
}
