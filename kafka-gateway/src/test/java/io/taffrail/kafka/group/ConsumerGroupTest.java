// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConsumerGroupTest {
    private static final UUID ID = new UUID(1, 1);

    private final Map<String, Integer> epochs = new TreeMap<>();
    private final Map<String, Set<Integer>> owned = new TreeMap<>();
    private ConsumerGroup group = new ConsumerGroup();
    private int partitions = 2;
    private long nowMs = -1_000_000; // a monotonic clock may be negative

    /** Members whose names begin with "static" share an instance id. */
    private static KafkaMemberIdentity sender(String id) {
        return new KafkaMemberIdentity(
                id, Optional.of("instance").filter(any -> id.startsWith("static")), "");
    }

    private GroupHeartbeat.Answer send(KafkaMemberIdentity sender, int epoch, Set<Integer> reads) {
        GroupHeartbeat beat =
                new GroupHeartbeat(
                        sender,
                        epoch,
                        "client",
                        "host:1",
                        Optional.empty(),
                        Optional.of(10_000),
                        Optional.of(List.of("t")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(Map.of(ID, reads)));
        return group.heartbeat(
                nowMs, beat, List.of(new KafkaTopicSubscription.Topic("t", ID, partitions)));
    }

    private GroupHeartbeat.Answer lose(String id) {
        return send(sender(id), epochs.getOrDefault(id, 0), owned.getOrDefault(id, Set.of()));
    }

    private KafkaGroupError beat(String id) {
        return obey(id, lose(id));
    }

    private KafkaGroupError obey(String id, GroupHeartbeat.Answer answer) {
        if (answer.verdict() == KafkaGroupError.NONE) {
            epochs.put(id, answer.epoch());
            owned.put(
                    id,
                    answer.assignment().orElseThrow().stream()
                            .map(KafkaTopicSubscription.Partition::number)
                            .collect(Collectors.toSet()));
        }
        return answer.verdict();
    }

    private void settle() {
        for (int round = 0; round < 4; round++, nowMs += ConsumerGroup.pauseMs(group.size())) {
            List.copyOf(epochs.keySet())
                    .forEach(id -> assertThat(beat(id)).isEqualTo(KafkaGroupError.NONE));
        }
        assertThat(group.state()).isEqualTo(ClassicGroup.State.STABLE);
    }

    private KafkaGroupError commit(String id, int epoch, int partition) {
        return group.mayCommit(nowMs, sender(id), epoch, Map.of("t", Set.of(partition)));
    }

    @Test
    void n1APartitionMovesOnlyOnceItsOwnerOmitsIt() {
        beat("a");
        beat("b");
        lose("a");
        lose("a");
        beat("b");
        assertThat(owned.get("b")).isEmpty();

        beat("a");
        beat("a");
        beat("b");

        assertThat(owned).isEqualTo(Map.of("a", Set.of(0), "b", Set.of(1)));
    }

    @Test
    void n1AMemberThatKeepsAPartitionIsRemovedAtItsRebalanceTimeout() {
        beat("a");
        beat("b");
        lose("a");
        group.tick(nowMs + 9_999);
        assertThat(group.size()).isEqualTo(2);

        group.tick(nowMs + 10_000);

        assertThat(beat("a")).isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
        beat("b");
        assertThat(owned.get("b")).containsExactly(0, 1);
    }

    @Test
    void n2ALostAnswerIsRepeatedUnlessTheMemberReadsWhatIsNotItsOwn() {
        beat("a");
        partitions = 3;
        lose("a");

        assertThat(send(sender("a"), epochs.get("a"), Set.of(7)).verdict())
                .isEqualTo(KafkaGroupError.FENCED_MEMBER_EPOCH);
        assertThat(beat("a")).isEqualTo(KafkaGroupError.NONE);
        assertThat(owned.get("a")).containsExactly(0, 1, 2);
    }

    @Test
    void n3AnOlderEpochCommitsOnlyWhatWasHeldSince() {
        beat("a");
        int first = epochs.get("a");
        beat("b");
        settle();
        assertThat(commit("a", first, 0)).isEqualTo(KafkaGroupError.NONE);
        assertThat(commit("a", first, 1)).isEqualTo(KafkaGroupError.STALE_MEMBER_EPOCH);

        send(sender("b"), GroupHeartbeat.LEAVES, Set.of());
        beat("a");

        assertThat(commit("a", first, 1)).isEqualTo(KafkaGroupError.STALE_MEMBER_EPOCH);
        assertThat(commit("a", epochs.get("a"), 1)).isEqualTo(KafkaGroupError.NONE);
        assertThat(commit("b", epochs.get("b"), 1)).isEqualTo(KafkaGroupError.UNKNOWN_MEMBER_ID);
    }

    @Test
    void n4AStaticMemberKeepsItsPartitionsForItsSuccessor() {
        beat("a");
        beat("static-1");
        settle();
        int epoch = epochs.get("a");
        assertThat(beat("static-2")).isEqualTo(KafkaGroupError.UNRELEASED_INSTANCE_ID);

        send(sender("static-1"), GroupHeartbeat.PAUSES, Set.of());
        beat("a");
        beat("static-2");

        assertThat(owned.get("static-2")).isEqualTo(owned.get("static-1")).hasSize(1);
        assertThat(epochs.get("a")).isEqualTo(epoch);
        assertThat(beat("static-1")).isEqualTo(KafkaGroupError.FENCED_INSTANCE_ID);
    }

    @Test
    void anotherUserGetsTheInstanceOnlyOfAMemberThatHasStopped() {
        KafkaMemberIdentity successor =
                new KafkaMemberIdentity("next", Optional.of("instance"), "token:other");
        beat("static-1");
        assertThat(send(successor, GroupHeartbeat.JOINS, Set.of()).verdict())
                .isEqualTo(KafkaGroupError.UNRELEASED_INSTANCE_ID);

        send(sender("static-1"), GroupHeartbeat.PAUSES, Set.of());

        assertThat(send(successor, GroupHeartbeat.JOINS, Set.of()).verdict())
                .isEqualTo(KafkaGroupError.NONE);
    }

    @Test
    void anotherPrincipalCannotActAsAMember() {
        beat("a");
        KafkaMemberIdentity other = new KafkaMemberIdentity("a", Optional.empty(), "token:other");

        assertThat(
                        IntStream.of(0, 1, GroupHeartbeat.LEAVES)
                                .mapToObj(epoch -> send(other, epoch, Set.of()).verdict()))
                .containsOnly(KafkaGroupError.UNKNOWN_MEMBER_ID);
    }

    @Test
    void noPartitionHasTwoReadersWhileAnswersAreLostAndCoordinatorsChange() {
        Random random = new Random(1);
        for (int step = 0; step < 20_000; step++) {
            String id = "m" + random.nextInt(6);
            switch (random.nextInt(12)) {
                case 0 -> lose(id);
                case 1 -> {
                    send(sender(id), GroupHeartbeat.LEAVES, Set.of());
                    epochs.remove(id);
                    owned.remove(id);
                }
                case 2 -> {
                    ConsumerGroupView former = group.view();
                    group = new ConsumerGroup();
                    group.restore(nowMs, former);
                }
                case 3 -> partitions = 2 + step / 1_000;
                default -> {
                    if (beat(id) != KafkaGroupError.NONE) {
                        epochs.remove(id);
                        owned.remove(id);
                    }
                }
            }
            assertThat(owned.values().stream().flatMap(Set::stream)).doesNotHaveDuplicates();
        }
        epochs.clear();
        owned.clear();
        IntStream.range(0, 6).forEach(number -> beat("m" + number));
        settle();
        assertThat(owned.values()).allMatch(share -> share.size() == 3 || share.size() == 4);
    }

    @Test
    void n7ManyMembersThatJoinTogetherShareFewTargets() {
        partitions = 1_000;
        for (int i = 0; i < 400; i++, nowMs++) {
            assertThat(beat("member-" + i)).isEqualTo(KafkaGroupError.NONE);
        }
        assertThat(Set.copyOf(epochs.values())).hasSizeLessThan(30);

        nowMs += ConsumerGroup.pauseMs(400);
        settle();
        assertThat(owned.values()).allSatisfy(each -> assertThat(each).hasSizeBetween(2, 3));
    }

    @Test
    void n7AMemberSkipsEpochsThatChangeNothingForIt() {
        IntStream.range(0, 20).forEach(number -> beat("m" + number));
        settle();
        int epoch = epochs.get("m0");
        beat("last");

        assertThat(lose("m0").epoch()).isEqualTo(epoch);
        nowMs += ConsumerGroup.pauseMs(21);
        assertThat(lose("m0").epoch()).isEqualTo(group.epoch());
    }

    @Test
    void n2TheNextCoordinatorDoesNotGiveBackWhatAMemberIsRevoking() {
        beat("a");
        ConsumerGroupView stored = group.view();
        long storedRevision = group.revision();
        lose("b");
        GroupHeartbeat.Answer revocation = lose("a");
        assertThat(revocation.assignment().orElseThrow()).hasSize(1);
        if (revocation.revision() > storedRevision) {
            stored = group.view();
        }

        group = new ConsumerGroup();
        group.restore(nowMs, stored);

        assertThat(lose("a").assignment()).isEqualTo(revocation.assignment());
    }

    @Test
    void n2ARevocationWaitsForOneStoreHoweverOftenItIsRepeated() {
        beat("a");
        beat("b");
        long revision = lose("a").revision();
        assertThat(revision).isEqualTo(group.revision());

        beat("c");

        assertThat(lose("a").revision()).isEqualTo(revision);
    }

    @Test
    void n2NoPartitionHasTwoReadersIfOnlyWhatAnswersNeedIsStored() {
        Random random = new Random(2);
        partitions = 40;
        ConsumerGroupView stored = group.view();
        long storedRevision = 0;
        for (int step = 0; step < 20_000; step++, nowMs++) {
            String id = "m" + random.nextInt(25);
            int event = random.nextInt(40);
            if (event == 0) {
                group = new ConsumerGroup();
                group.restore(nowMs, stored);
                storedRevision = 0;
                continue;
            }
            GroupHeartbeat.Answer answer =
                    event == 1 ? send(sender(id), GroupHeartbeat.LEAVES, Set.of()) : lose(id);
            if (event == 2) {
                continue; // the store fails
            }
            if (answer.revision() > storedRevision) {
                stored = group.view();
                storedRevision = group.revision();
            }
            if (event == 1 || obey(id, answer) != KafkaGroupError.NONE) {
                epochs.remove(id);
                owned.remove(id);
            }
            assertThat(owned.values().stream().flatMap(Set::stream)).doesNotHaveDuplicates();
        }
    }

    @Test
    void n8MembersAskOftenAfterAChangeEvenIfTheGroupIsStable() {
        beat("a");
        assertThat(group.state()).isEqualTo(ClassicGroup.State.STABLE);
        assertThat(lose("a").intervalMs()).isEqualTo(200);

        nowMs += ConsumerGroup.RESTLESS_MS;

        assertThat(lose("a").intervalMs()).isEqualTo(3_000);
    }

    @Test
    void n8OnlyMembersThatTakePartInASlowMoveKeepAskingOften() {
        partitions = 4;
        beat("a");
        beat("b");
        beat("c");
        settle();
        beat("d");
        nowMs += ConsumerGroup.RESTLESS_MS;

        owned.forEach((id, share) ->
                assertThat(lose(id).intervalMs()).isEqualTo(share.size() == 1 ? 3_000 : 200));
    }

    @Test
    void n2AMemberMayLoseSeveralAnswersInARow() {
        beat("a");
        for (partitions = 3; partitions < 6; partitions++) {
            assertThat(lose("a").verdict()).isEqualTo(KafkaGroupError.NONE);
        }
        assertThat(beat("a")).isEqualTo(KafkaGroupError.NONE);
    }
}
