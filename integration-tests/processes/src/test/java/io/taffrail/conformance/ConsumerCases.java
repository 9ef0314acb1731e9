// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.workload.Deadline;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Cases about members that commit only what they have processed. */
record ConsumerCases(Run run) {
    /**
     * Waits until the members have processed the whole log, and checks that each record came once.
     */
    private void assertEachOnce(Member... members) throws Exception {
        List<JsonNode> stored = run.judge().all(run.name());
        Supplier<List<JsonNode>> done =
                () -> Stream.of(members).flatMap(member -> member.done().stream()).toList();
        Deadline.require("all is done", () -> Set.copyOf(done.get()).containsAll(stored));
        assertThat(done.get()).hasSameSizeAs(stored);
    }

    @Case(alone = true, finds = PlantedBug.MISSING_OWNED)
    void aReconnectionRepeatsNothing() throws Exception {
        Member member = run.begin(1).join("rejoinTimeoutMs", 60_000);
        run.append(0, "a", "hold", "b");
        run.append(0, 20);
        member.awaitHeld();
        String address = run.judge().group(run.name()).getMembers(0).getAddress();

        run.together(run.stage()::breakConnections);
        member.await(
                "the member is back",
                () -> !run.judge().group(run.name()).getMembers(0).getAddress().equals(address));
        member.release();

        assertEachOnce(member);
    }

    @Case
    void joiningAndLeavingRepeatNothingWhileAHandlerIsSlow() throws Exception {
        Client client = run.begin(2);
        Member first = client.join("handlerMs", 5);
        for (int partition : List.of(0, 1)) {
            run.append(partition, "hold");
            run.append(partition, 100);
        }
        first.awaitHeld();

        Member second = client.join("handlerMs", 5);
        second.release();
        second.await("it has joined", () -> run.judge().group(run.name()).getMembersCount() == 2);
        first.release();
        run.judge().awaitStable(run.name(), 2);
        run.append(0, 100);
        run.append(1, 100);
        second.awaitDone(5);
        first.stop();

        assertEachOnce(first, second);
    }

    @Case(finds = PlantedBug.COMMIT_BEFORE_PROCESSING)
    void aHandlerThatThrowsLeavesItsRecordToTheNextMember() throws Exception {
        Client client = run.begin(1);
        run.append(0, "a", "b", "poison", "c");

        Member member = client.join();

        assertThat(member.failure()).isEqualTo("HANDLER");
        assertThat(member.offsets(0)).containsExactly(0L, 1L);
        assertThat(run.committed()).containsExactly(2L);
        assertThat(run.judge().group(run.name()).getMembersList()).isEmpty();
    }

    @Case
    void aResetMovesARunningMember() throws Exception {
        Member member = run.begin(1).join();
        run.append(0, 20);
        member.awaitDone(20);

        run.judge().reset(run.name(), run.name(), 15);

        member.awaitDone(25);
        member.stop();
        assertThat(member.offsets(0).subList(19, 25)).containsExactly(19L, 15L, 16L, 17L, 18L, 19L);
        assertThat(run.committed()).containsExactly(20L);
    }

    @Case
    void aGroupThatRetentionHasOvertakenContinuesAtTheOldestRecord() throws Exception {
        Client client = run.begin(1);
        run.append(0, 30);
        run.append(0, 20);
        run.judge().reset(run.name(), run.name(), 3);
        run.judge().deleteBefore(run.name(), 35);

        Member member = client.join();

        member.awaitDone(15);
        assertThat(member.offsets(0)).isEqualTo(Run.range(35, 50));
    }

    @Case
    void aPausedPartitionLetsTheOthersPassAndASeekRepeatsRecords() throws Exception {
        Member member = run.begin(2).join();
        run.append(0, 1);
        run.append(1, 1);
        member.awaitDone(2);

        member.control("pause", 0, 0);
        run.judge().append(run.name(), 0, Run.numbered("x".repeat(10_000), 150));
        run.append(1, 50);
        member.awaitDone(52);
        member.control("seek", 1, 48);
        member.awaitDone(55);
        assertThat(member.offsets(0)).containsExactly(0L);
        assertThat(member.offsets(1)).endsWith(50L, 48L, 49L, 50L);

        member.control("resume", 0, 0);
        member.awaitDone(205);
        assertThat(member.offsets(0)).isEqualTo(Run.range(0, 151));
    }

    /** The member reads more than the broker's limit for uncommitted bytes. */
    @Case
    void aManualCommitIsStoredWhenItReturnsAndNothingElseIs() throws Exception {
        Member member = run.begin(1).join("manual", true);
        run.append(0, "a", "commit", "b");
        member.awaitDone(2);
        assertThat(run.committed()).containsExactly(2L);

        run.judge().append(run.name(), 0, Run.numbered("x".repeat(10_000), 150));
        member.awaitDone(153);
        member.stop();

        assertThat(run.committed()).containsExactly(2L);
    }

    @Case
    void aRecordThatAlwaysFailsBecomesADeadLetter() throws Exception {
        String dead = run.name() + ".dead";
        run.judge().create(dead, 1);
        Client client = run.begin(1);
        List<Object> headers =
                List.of(
                        List.of("own", new byte[] {'h'}),
                        List.of("taffrail-error", new byte[] {'o'}));
        run.append(0, "a", "flaky");
        client.send(
                List.of(
                        Json.of(
                                "text",
                                "poison",
                                "key",
                                new byte[] {'k'},
                                "headers",
                                headers,
                                "timestampMs",
                                77)));
        run.append(0, "b");

        Member member =
                client.join("retry", Json.of("attempts", 3, "backoffMs", 10, "deadLetter", dead));
        member.awaitDone(3);
        member.stop();

        assertThat(member.events("failed"))
                .map(record -> record.get("offset").asInt())
                .containsExactly(1, 2, 2, 2);
        assertThat(run.committed()).containsExactly(4L);
        assertThat(run.judge().values(dead, 0)).containsExactly("poison");
        ConsumedRecord letter = run.judge().records(dead, 0).get(0);
        List<String> found =
                letter.getHeadersList().stream()
                        .map(header -> header.getKey() + "=" + header.getValue().toStringUtf8())
                        .toList();
        assertThat(letter.getKey().toStringUtf8()).isEqualTo("k");
        assertThat(found.subList(0, 7))
                .containsExactly(
                        "own=h",
                        "taffrail-origin-topic=" + run.name(),
                        "taffrail-origin-partition=0",
                        "taffrail-origin-offset=2",
                        "taffrail-origin-timestamp=77",
                        "taffrail-origin-group=" + run.name(),
                        "taffrail-attempts=3");
        assertThat(found.subList(7, found.size()))
                .singleElement()
                .asString()
                .matches("taffrail-error=.*cannot handle this");
    }

    @Case
    void thePositionWaitsForTheDeadLetter() throws Exception {
        String dead = run.name() + ".dead";
        Client client = run.begin(1);
        run.append(0, "a", "poison", "b");
        ObjectNode retry = Json.of("attempts", 1, "backoffMs", 10, "deadLetter", dead);

        Member early = client.join("retry", retry);
        assertThat(early.failure()).isEqualTo("UNKNOWN_TOPIC");
        assertThat(early.done()).isEmpty();

        run.judge().create(dead, 1, "max.message.bytes=200");
        Deadline.await(
                "the dead letter is refused",
                () -> client.join("retry", retry).failure().equals("BATCH_TOO_LARGE"));
        assertThat(run.committed()).containsExactly(1L);

        Member skipping = client.join("retry", Json.of("attempts", 1, "onFailure", "skip"));
        skipping.awaitDone(1);
        assertThat(skipping.offsets(0)).containsExactly(2L);
    }
}
