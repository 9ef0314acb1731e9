// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Cases about what a sink into a database needs: lists, its own commits and its own offsets. */
record SinkCases(Run run) {
    private static List<Integer> sizes(Member member) {
        return member.events("batch").stream().map(each -> each.get("size").asInt()).toList();
    }

    @Case
    void aBatchIsFullOrHasWaitedAndSpansPartitions() throws Exception {
        Client client = run.begin(3);
        for (int batch = 0; batch < 30; batch++) {
            run.append(batch % 3, 34);
        }

        Member patient = client.join("batch", Run.lists(500, 600_000));
        patient.awaitDone(1_000);
        assertThat(sizes(patient)).containsExactly(500, 500);
        assertThat(patient.events("batch")).allMatch(each -> each.get("partitions").size() > 1);
        patient.stop();

        Member quick = client.join("batch", Run.lists(500, 200));
        run.append(0, 1);
        run.awaitCommitted(341L, 340L, 340L);
        quick.stop();
        assertThat(Stream.concat(patient.done().stream(), quick.done().stream()))
                .hasSize(1_021)
                .doesNotHaveDuplicates();
        assertThat(sizes(quick)).doesNotContain(0);
    }

    @Case
    void onlyTheBadRecordOfABatchBecomesADeadLetter() throws Exception {
        String dead = run.name() + ".dead";
        run.judge().create(dead, 1);
        Client client = run.begin(1);
        run.append(0, "a", "poison", "b");

        Member member =
                client.join(
                        "batch",
                        Run.lists(3, 600_000),
                        "retry",
                        Json.of("attempts", 2, "backoffMs", 10, "deadLetter", dead));

        member.await("'b' is done", () -> member.offsets(0).contains(2L));
        run.awaitCommitted(3L);
        assertThat(sizes(member)).containsExactly(3, 3, 1, 1, 1);
        assertThat(run.judge().values(dead, 0)).containsExactly("poison");
    }

    @Case
    void partitionsTakeTurnsInEveryForm() throws Exception {
        Client client = run.begin(4);
        IntStream.range(0, 4).forEach(partition -> run.append(partition, 2_000));

        for (Member member :
                List.of(
                        client.join("handlerMs", 20),
                        client.join(
                                "handlerMs",
                                20,
                                "group",
                                run.name() + ".process",
                                "concurrency",
                                1),
                        client.join(
                                "handlerMs",
                                20,
                                "group",
                                run.name() + ".batches",
                                "batch",
                                Run.lists(20, 100)))) {
            member.await(
                    "each partition has had a turn",
                    () -> IntStream.range(0, 4).noneMatch(each -> member.offsets(each).isEmpty()));
            member.stop();
            assertThat(
                            member.done().stream()
                                    .limit(1_500)
                                    .map(each -> each.get("partition"))
                                    .distinct())
                    .hasSize(4);
            for (int partition = 0; partition < 4; partition++) {
                List<Long> offsets = member.offsets(partition);
                assertThat(offsets).isEqualTo(Run.range(0, offsets.size()));
            }
        }
    }

    @Case
    void aLoopCanTimeOutStopAndStillCommit() throws Exception {
        Client client = run.begin(1);
        Member polling =
                client.join("poll", Run.lists(10, 100), "manual", true, "commitAtEnd", true);
        polling.awaitEvents("batch", 2);
        run.append(0, 25);
        polling.awaitDone(25);
        assertThat(run.committed()).containsExactly(0L);
        polling.stop();
        assertThat(sizes(polling)).startsWith(0, 0).allMatch(size -> size <= 10);
        assertThat(run.committed()).containsExactly(25L);

        Member looping = client.join("manual", true, "commitAtEnd", true);
        run.append(0, 25);
        looping.awaitDone(25);
        looping.stop();
        assertThat(run.committed()).containsExactly(50L);
    }

    @Case
    void aListThatFailsIsNotCommitted() throws Exception {
        Member member = run.begin(1).join("poll", Run.lists(10, 100));
        run.append(0, "a");
        member.awaitDone(1);
        run.append(0, "poison", "b");

        assertThat(member.failure()).isEqualTo("HANDLER");
        assertThat(run.committed()).containsExactly(1L);
    }

    @Case
    void aGivenRecordIsCommittedAndALostPartitionIsReported() throws Exception {
        Member member = run.begin(1).join("manual", true, "callbacks", true);
        run.append(0, "a", "b", "c", "d", "e", "f");
        member.awaitDone(6);

        member.commitGiven(2);
        assertThat(run.committed()).containsExactly(3L);
        member.commitGiven(0);
        assertThat(run.committed()).containsExactly(3L);

        run.judge().reset(run.name(), run.name(), 4);
        member.awaitDone(8);
        assertThat(member.events("lost")).hasSize(1);
        assertThat(member.events("assigned")).hasSize(2);
        assertThat(run.committed()).containsExactly(4L);
        run.awaitLogged("lost partition");
    }

    @Case
    void aSinkThatCommitsWhenRevokedRepeatsNothing() throws Exception {
        Client client = run.begin(2);
        Member first = client.join("manual", true, "callbacks", true);
        run.append(0, 200);
        run.append(1, 200);
        first.awaitDone(400);

        Member second = client.join("manual", true, "callbacks", true);
        second.awaitEvents("assigned", 1);
        assertThat(first.events("revoked")).isEqualTo(second.events("assigned"));
        first.stop();
        run.append(0, 1);
        run.append(1, 1);

        second.awaitDone(2);
        assertThat(second.done()).allMatch(each -> each.get("offset").asInt() == 200);
        assertThat(first.events("revoked")).hasSize(2);
    }

    /** The database belongs to an earlier topic of this name, for example. */
    @Case
    void aStartBeyondTheEndIsAnErrorAndCommitsNothing() throws Exception {
        Client client = run.begin(1);
        run.append(0, 20);

        Member member = client.join("concurrency", 1, "startAt", Map.of("0", 21));

        assertThat(member.failure()).isEqualTo("OFFSET_OUT_OF_RANGE");
        assertThat(run.committed()).containsExactly(0L);
    }

    @Case
    void aMemberStartsAtTheOffsetsOfItsDatabase() throws Exception {
        Client client = run.begin(3);
        IntStream.range(0, 3).forEach(partition -> run.append(partition, 20));
        run.judge().reset(run.name(), run.name(), 10);

        Member member =
                client.join("batch", Run.lists(500, 100), "startAt", Map.of("0", 4, "1", 17));

        run.awaitCommitted(20L, 20L, 20L);
        member.stop();
        assertThat(member.offsets(0)).isEqualTo(Run.range(4, 20));
        assertThat(member.offsets(1)).isEqualTo(Run.range(17, 20));
        assertThat(member.offsets(2)).isEqualTo(Run.range(10, 20));
        assertThat(run.log())
                .contains("-1 starts at offset 17, above the group's 10")
                .doesNotContain("starts at offset 4");
    }
}
