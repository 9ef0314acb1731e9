// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.taffrail.api.v1.NewRecord;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Cases about handlers that fail, or run at the same time. */
record HandlerCases(Run run) {
    private static final ObjectNode QUICKLY = Json.of("backoffMs", 10);

    /** Appends one batch of records, each as {@code key=value}. */
    private void appendKeyed(int partition, Stream<String> pairs) {
        run.judge().appendRecords(run.name(), partition, pairs.map(HandlerCases::keyed).toList());
    }

    private static NewRecord keyed(String pair) {
        String[] parts = pair.split("=", 2);
        return NewRecord.newBuilder()
                .setKey(ByteString.copyFromUtf8(parts[0]))
                .setValue(ByteString.copyFromUtf8(parts[1]))
                .build();
    }

    @Case
    void handlersKeepTryingByDefaultAndOnRequest() throws Exception {
        Client client = run.begin(1);
        run.append(0, "a", "outage", "b");
        Map<String, List<Object>> forms =
                Map.of(
                        ".chosen", List.of("retry", Json.of("backoffMs", 10, "onFailure", "retry")),
                        ".process", List.of("retry", QUICKLY, "concurrency", 1),
                        ".batches", List.of("retry", QUICKLY, "batch", Run.lists(1, 100)));

        for (var form : forms.entrySet()) {
            String group = run.name() + form.getKey();
            Member member =
                    client.join(
                            Stream.concat(Stream.of("group", group), form.getValue().stream())
                                    .toArray());
            member.awaitEvents("failed", 5);
            member.await(
                    "'a' is committed", () -> run.judge().committed(group).equals(List.of(1L)));
            member.release();
            member.awaitDone(3);
            member.stop();
            assertThat(member.offsets(0)).as(group).containsExactly(0L, 1L, 2L);
            assertThat(run.judge().committed(group)).containsExactly(3L);
        }
        assertThat(run.log()).contains(run.name());
    }

    @Case
    void stopAndSkipAreChoices() throws Exception {
        Client client = run.begin(1);
        run.append(0, "a", "poison", "b");

        Member stopping =
                client.join(
                        "concurrency",
                        1,
                        "retry",
                        Json.of("attempts", 2, "backoffMs", 10, "onFailure", "stop"));
        assertThat(stopping.failure()).isEqualTo("HANDLER");
        assertThat(stopping.events("failed")).hasSize(2);
        assertThat(run.committed()).containsExactly(1L);

        Member skipping = client.join("retry", Json.of("attempts", 1, "onFailure", "skip"));
        skipping.awaitDone(1);
        assertThat(skipping.stats().get("skipped").asInt()).isEqualTo(1);
        skipping.stop();
        assertThat(run.committed()).containsExactly(3L);
    }

    @Case
    void laterSpendsNoAttempt() throws Exception {
        Member member = run.begin(1).join("retry", Json.of("attempts", 1, "onFailure", "skip"));
        run.append(0, "later", "a");

        member.awaitEvents("later", 5);
        assertThat(run.committed()).containsExactly(0L);
        member.release();

        member.awaitDone(2);
        assertThat(member.offsets(0)).containsExactly(0L, 1L);
    }

    @Case
    void wrongOptionsFailBeforeTheFirstRecord() throws Exception {
        Client client = run.begin(1);
        run.append(0, "a");

        for (List<Object> options :
                List.<List<Object>>of(
                        List.of("concurrency", -1),
                        List.of("concurrency", 2, "manual", true),
                        List.of("batch", Run.lists(-1, 100)),
                        List.of("poll", Run.lists(-1, 100)),
                        List.of("retry", Json.of("onFailure", "deadLetter")),
                        List.of("retry", Json.of("onFailure", "skip", "deadLetter", "dead")),
                        List.of("retry", Json.of("onFailure", "retry", "attempts", 2)),
                        List.of("retry", Json.of("deadLetter", run.name())))) {
            Member member = client.join(options.toArray());
            member.await(
                    "it has ended or begun", () -> member.hasEnded() || !member.done().isEmpty());
            assertThat(member.done()).as("%s", options).isEmpty();
            assertThat(member.failure()).as("%s", options).isIn("HANDLER", "INVALID_ARGUMENT");
        }
    }

    @Case(alone = true)
    void otherKeysPassAnUnfinishedRecordButTheCommitDoesNot() throws Exception {
        Client client = run.begin(1);
        appendKeyed(0, Stream.of("a=v", "b=hold", "c=outage", "b=v", "c=v"));
        appendKeyed(0, IntStream.range(0, 200).mapToObj(n -> n % 7 + "=v"));
        Member member = client.join("concurrency", 4, "retry", QUICKLY, "rejoinTimeoutMs", 60_000);

        member.awaitDone(201);
        run.awaitCommitted(1L);
        run.together(run.stage()::breakConnections);
        appendKeyed(0, Stream.of("a=v"));
        member.awaitDone(202);
        assertThat(member.offsets(0)).doesNotContain(1L, 2L, 3L, 4L);
        assertThat(run.committed()).containsExactly(1L);

        member.release();
        run.awaitCommitted(206L);
        member.awaitDone(206);
        assertThat(member.offsets(0)).containsExactlyInAnyOrderElementsOf(Run.range(0, 206));
        for (JsonNode key :
                member.done().stream().map(each -> each.get("key")).distinct().toList()) {
            assertThat(
                            member.done().stream()
                                    .filter(each -> each.get("key").equals(key))
                                    .map(each -> each.get("offset").asLong()))
                    .isSorted();
        }
    }

    @Case
    void closingWaitsForTheRunningHandlersAndCommitsThem() throws Exception {
        Client concurrent = run.begin(1);
        Client plain = run.connect();
        String other = run.name() + ".plain";
        appendKeyed(0, IntStream.range(0, 10).mapToObj(n -> n + "=hold"));
        Member three = concurrent.join("concurrency", 3);
        Member one = plain.join("group", other, "retry", Json.of("onFailure", "stop"));
        three.awaitEvents("held", 3);
        one.awaitHeld();

        var closing = List.of(concurrent.start("close"), plain.start("close"));
        run.together(() -> TimeUnit.SECONDS.sleep(2)); // the length of the handlers
        assertThat(closing).noneMatch(each -> each.isDone());
        three.release();
        one.release();
        closing.forEach(Client::succeeded);

        assertThat(three.events("held")).hasSize(3);
        assertThat(run.committed()).containsExactly(3L);
        assertThat(run.judge().committed(other)).containsExactly(1L);
    }

    /** The backlog is larger than what a broker delivers without a commit. */
    @Case(alone = true)
    void aStuckPartitionLetsTheOthersPassAndShowsItsLag() throws Exception {
        Member member = run.begin(2).join("concurrency", 1, "retry", QUICKLY);
        run.append(0, "outage");
        for (int batch = 0; batch < 10; batch++) {
            run.judge().append(run.name(), 0, Run.numbered("x".repeat(9_000), 100));
        }
        member.awaitEvents("failed", 3);

        run.append(1, 50);
        run.awaitCommitted(0L, 50L);
        run.append(0, 9);

        member.await("the lag is current", () -> member.stats().path("lag").asInt() == 1_010);
        assertThat(member.stats().get("processed").asInt()).isEqualTo(50);
        assertThat(member.stats().get("failedAttempts").asInt()).isGreaterThanOrEqualTo(2);
    }

    @Case
    void aRecordThatFitsOnlyCompressedBecomesADeadLetter() throws Exception {
        String dead = run.name() + ".dead";
        run.judge().create(dead, 1, "max.message.bytes=10000");
        Member member =
                run.begin(1)
                        .join(
                                "concurrency",
                                2,
                                "retry",
                                Json.of("attempts", 1, "deadLetter", dead));

        appendKeyed(0, Stream.of("k".repeat(60_000) + "=poison", "k=v"));

        member.awaitDone(1);
        member.await("both are committed", () -> run.committed().equals(List.of(2L)));
        assertThat(run.judge().values(dead, 0)).containsExactly("poison");
        assertThat(member.stats().get("deadLetters").asInt()).isEqualTo(1);
    }
}
