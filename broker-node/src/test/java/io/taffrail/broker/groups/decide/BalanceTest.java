// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.TopicId;
import io.taffrail.model.group.Assignor;
import io.taffrail.model.group.BalancedAssignment;
import io.taffrail.model.group.BalancedAssignment.Item;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests of balanced assignments. */
class BalanceTest {
    private final Map<String, SortedSet<String>> readers = new TreeMap<>();
    private final Map<PartitionId, String> topics = new TreeMap<>();

    private void member(String memberId, String... names) {
        readers.put(memberId, new TreeSet<>(List.of(names)));
    }

    private void topic(String name, int partitions) {
        TopicId id = new TopicId(name.hashCode(), 1);
        for (int partition = 0; partition < partitions; partition++) {
            topics.put(new PartitionId(id, partition), name);
        }
    }

    private Map<PartitionId, String> share(Map<PartitionId, String> holders, Assignor assignor) {
        List<Item<PartitionId>> items = new ArrayList<>();
        topics.forEach((partition, topic) ->
                items.add(
                        new Item<>(
                                partition,
                                topic,
                                partition.partition(),
                                Optional.ofNullable(holders.get(partition))
                                        .filter(readers::containsKey))));
        return BalancedAssignment.of(readers, items, assignor);
    }

    private static Map<String, Integer> counts(Map<PartitionId, String> assignment) {
        Map<String, Integer> counts = new TreeMap<>();
        assignment.values().forEach(memberId -> counts.merge(memberId, 1, Integer::sum));
        return counts;
    }

    private static long moves(Map<PartitionId, String> before, Map<PartitionId, String> after) {
        return before.entrySet().stream()
                .filter(each -> !each.getValue().equals(after.get(each.getKey())))
                .count();
    }

    @Test
    void uniformCountsDifferByAtMostOne() {
        topic("orders", 5);
        topic("bills", 2);
        member("a", "orders", "bills");
        member("b", "orders", "bills");
        member("c", "orders", "bills");
        assertThat(counts(share(Map.of(), Assignor.UNIFORM)).values())
                .containsExactlyInAnyOrder(3, 2, 2);
    }

    @Test
    void rangeGivesPartitionsOfOneNumberToOneMember() {
        topic("orders", 4);
        topic("bills", 4);
        member("a", "orders", "bills");
        member("b", "orders", "bills");
        Map<PartitionId, String> first = share(Map.of(), Assignor.RANGE);
        member("c", "orders", "bills");
        for (Map<PartitionId, String> target : List.of(first, share(first, Assignor.RANGE))) {
            Map<Integer, String> byNumber = new HashMap<>();
            target.forEach((partition, memberId) ->
                    assertThat(memberId)
                            .isEqualTo(
                                    byNumber.computeIfAbsent(
                                            partition.partition(), none -> memberId)));
        }
    }

    @Test
    void aTopicIsSharedByItsReadersOnly() {
        topic("orders", 4);
        topic("bills", 2);
        topic("unread", 1);
        member("a", "orders");
        member("b", "orders", "bills");
        member("c");
        Map<PartitionId, String> target = share(Map.of(), Assignor.UNIFORM);
        assertThat(counts(target)).isEqualTo(Map.of("a", 2, "b", 4));
        assertThat(target).hasSize(6);
        target.forEach((partition, memberId) ->
                assertThat(readers.get(memberId)).contains(topics.get(partition)));
    }

    /** The members that have most give, so that no partition moves twice. */
    @Test
    void movesAsFewPartitionsAsPossible() {
        Random random = new Random(1);
        topic("orders", 30);
        for (int run = 0; run < 200; run++) {
            readers.clear();
            int members = 2 + random.nextInt(8);
            IntStream.range(0, members).forEach(i -> member("m" + i, "orders"));
            Map<PartitionId, String> before = new HashMap<>();
            int skew = 1 + random.nextInt(members);
            topics.keySet().forEach(id -> before.put(id, "m" + random.nextInt(skew)));
            Map<PartitionId, String> after = share(before, Assignor.UNIFORM);
            assertThat(Collections.max(counts(after).values()))
                    .isEqualTo((30 + members - 1) / members);
            assertThat(moves(before, after)).isEqualTo(fewestMoves(counts(before), members));
            assertThat(share(after, Assignor.UNIFORM)).isEqualTo(after);
        }
    }

    private static long fewestMoves(Map<String, Integer> counts, int members) {
        List<Integer> most = new ArrayList<>(counts.values());
        most.sort(Collections.reverseOrder());
        long moves = 0;
        for (int i = 0; i < most.size(); i++) {
            int fair = 30 / members + (i < 30 % members ? 1 : 0);
            moves += Math.max(0, most.get(i) - fair);
        }
        return moves;
    }

    @Test
    void tenThousandPartitionsAndAThousandMembersTakeAFractionOfASecond() {
        topic("orders", 10_000);
        IntStream.range(0, 999).forEach(i -> member("member-" + i, "orders"));
        Map<PartitionId, String> before = share(Map.of(), Assignor.UNIFORM);
        member("new", "orders");
        long startNanos = System.nanoTime();
        Map<PartitionId, String> after = share(before, Assignor.UNIFORM);
        long tookMs = (System.nanoTime() - startNanos) / 1_000_000;
        assertThat(counts(after)).containsEntry("new", 10);
        assertThat(moves(before, after)).isEqualTo(10);
        assertThat(tookMs).isLessThan(1_000);
    }

    private int difference(
            Map<PartitionId, String> target, Predicate<String> members, Predicate<String> counted) {
        Map<PartitionId, String> part = new HashMap<>(target);
        part.keySet().removeIf(partition -> !counted.test(topics.get(partition)));
        Map<String, Integer> counts = counts(part);
        List<Integer> shares =
                readers.keySet().stream()
                        .filter(members)
                        .map(id -> counts.getOrDefault(id, 0))
                        .toList();
        return shares.isEmpty() ? 0 : Collections.max(shares) - Collections.min(shares);
    }

    private void assertSpread(Map<PartitionId, String> target, Assignor assignor) {
        for (String topic : new TreeSet<>(topics.values())) {
            assertThat(difference(target, id -> readers.get(id).contains(topic), topic::equals))
                    .isLessThan(2);
        }
        if (assignor == Assignor.UNIFORM) {
            for (SortedSet<String> read : new HashSet<>(readers.values())) {
                assertThat(difference(target, id -> readers.get(id).equals(read), any -> true))
                        .isLessThan(2);
            }
        }
    }

    @Test
    void aSecondMemberGetsHalfOfEachTopic() {
        topic("clicks", 12);
        topic("refunds", 4);
        member("a", "clicks", "refunds");
        Map<PartitionId, String> before = share(Map.of(), Assignor.UNIFORM);
        member("b", "clicks", "refunds");

        for (Assignor assignor : Assignor.values()) {
            assertSpread(share(before, assignor), assignor);
            assertThat(moves(before, share(before, assignor))).isEqualTo(8);
        }
    }

    @Test
    void eachTopicStaysSpreadAndOneRoundOfRevocationsIsEnough() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            Assignor assignor = seed % 3 == 0 ? Assignor.RANGE : Assignor.UNIFORM;
            boolean readAll = random.nextBoolean();
            readers.clear();
            topics.clear();
            Map<PartitionId, String> owners = Map.of();
            for (int step = 0; step < 15; step++) {
                topic("t" + random.nextInt(6), 1 + random.nextInt(12));
                String id = "m" + random.nextInt(8);
                if (readers.remove(id) == null) {
                    member(
                            id,
                            IntStream.range(0, 6)
                                    .filter(i -> readAll || random.nextBoolean())
                                    .mapToObj(i -> "t" + i)
                                    .toArray(String[]::new));
                }
                owners = rebalance(owners, assignor, random);
                assertSpread(owners, assignor);
            }
        }
    }

    /** Assigns again after each release, as the coordinator does. No owner may lose more then. */
    private Map<PartitionId, String> rebalance(
            Map<PartitionId, String> before, Assignor assignor, Random random) {
        Map<PartitionId, String> owners = new TreeMap<>(share(before, assignor));
        List<PartitionId> revoked = new ArrayList<>(owners.keySet());
        revoked.removeIf(id -> owners.get(id).equals(before.get(id)));
        revoked.forEach(owners::remove);
        Collections.shuffle(revoked, random);
        for (PartitionId released : revoked) {
            Map<PartitionId, String> target = share(owners, assignor);
            assertThat(moves(owners, target)).isZero();
            owners.put(released, target.get(released));
        }
        return owners;
    }

    @Test
    void aNewMemberOfAGroupWithManySmallTopicsTakesOnlyItsShare() {
        String[] names = IntStream.range(0, 500).mapToObj(i -> "t" + i).toArray(String[]::new);
        Stream.of(names).forEach(name -> topic(name, 20));
        IntStream.range(0, 99).forEach(i -> member("member-" + i, names));
        Map<PartitionId, String> before = share(Map.of(), Assignor.UNIFORM);
        member("new", names);

        Map<PartitionId, String> after = share(before, Assignor.UNIFORM);

        assertThat(counts(after).values()).containsOnly(100);
        assertThat(moves(before, after)).isEqualTo(100);
    }
}
