// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.cluster.ClusterNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Cases in which all languages write to one topic and share one group, while nodes fail. */
record ClusterCases(Run run) {
    private static final int PARTITIONS = 12;

    @Case(alone = true)
    void aMixedGroupSkipsNothingWhileAMemberAndALeaderAreKilled() throws Exception {
        underLoad(
                600,
                () -> {
                    killAMember();
                    run.stage().cluster().node(run.judge().coordinator(shared())).kill();
                });
    }

    @Case(isLong = true)
    void aMixedGroupSkipsNothingInARollingRestart() throws Exception {
        underLoad(
                4_000,
                () -> {
                    for (ClusterNode node : run.stage().cluster().nodes()) {
                        assertThat(node.terminate()).isZero();
                        node.start();
                    }
                });
    }

    @Case(isLong = true)
    void aMixedGroupLeavesEachNodeThatHangs() throws Exception {
        underLoad(
                6_000,
                () -> {
                    for (ClusterNode node : run.stage().cluster().nodes()) {
                        node.pause();
                        TimeUnit.SECONDS.sleep(20); // the length of the fault
                        node.resume();
                        node.awaitReady();
                    }
                });
    }

    private String shared() {
        return run.round().name();
    }

    private void underLoad(int count, Round.Action fault) throws Exception {
        Judge judge = run.judge();
        run.together(() -> judge.create(shared(), PARTITIONS));
        Client client = run.connect();
        Member member = client.join("topic", shared(), "group", shared(), "handlerMs", 1);
        List<String> values = Run.numbered(run.library().name() + "-", count);
        client.call("send", "topic", shared(), "records", Client.keyed(values.subList(0, 100)));
        member.await("the group exists", () -> !doneByAll().isEmpty());
        run.together(() -> judge.awaitStable(shared(), run.round().runs().size()));

        var sending =
                client.start(
                        "send",
                        "topic",
                        shared(),
                        "records",
                        Client.keyed(values.subList(100, count)),
                        "pauseMs",
                        15);
        member.awaitDone(1);
        run.together(fault);
        Client.succeeded(sending);
        run.together(() -> {});

        ProducerCases.assertOnceAndInOrder(judge, shared(), values);
        List<JsonNode> stored = judge.all(shared());
        member.await("all is done", () -> doneByAll().containsAll(stored));
        run.together(() -> {});
    }

    /** Kills a member of the first language in the middle of a record, with more in its buffer. */
    private void killAMember() throws Exception {
        try (Adapter adapter = run.round().runs().get(0).library().start()) {
            Client client = new Client(adapter, "victim", shared());
            client.call(
                    "connect",
                    "bootstrap",
                    run.stage().cluster().bootstrap(),
                    "options",
                    Json.of());
            Member victim = client.join("holdAll", true);
            run.judge().awaitStable(shared(), run.round().runs().size() + 1);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                run.judge().append(shared(), partition, Run.numbered("extra", 3));
            }
            victim.awaitHeld();
        }
    }

    private Set<JsonNode> doneByAll() {
        return run.round().runs().stream()
                .flatMap(each -> each.clients().stream())
                .flatMap(client -> client.members().stream())
                .flatMap(member -> member.done().stream())
                .collect(Collectors.toSet());
    }
}
