// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.Membership;
import io.taffrail.api.v1.Position;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client floods a node that has 128 MiB of heap with groups and members (G18). */
@Timeout(240)
@Tag("processes")
class GroupFloodIT {
    private static final String TOPIC = "flooded";
    private static final int PARTITIONS = 10;
    private static final String SETTING = "groups.max.bytes";

    private static NodeProcess process;
    private static NodeChannel node;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        List<String> options = new ArrayList<>(NodeProcess.SHORT_LIVED);
        options.addAll(List.of("-Xmx128m", "-XX:+ExitOnOutOfMemoryError"));
        process = NodeProcess.start(folder, options, List.of());
        node = NodeChannel.to(process);
        node.createTopic(TOPIC, PARTITIONS);
        assertThat(commit("polite", "")).isEmpty();
        assertThat(commit("crowded", "")).isEmpty();
    }

    @AfterAll
    static void stop() {
        node.close();
        process.close();
    }

    @AfterEach
    void anExistingGroupJoinsAndCommits() throws Exception {
        assertThat(process.log()).doesNotContain("OutOfMemory");
        Membership terms = Membership.newBuilder().setGroupId("polite").addTopics(TOPIC).build();
        try (TestMember member = TestMember.join(node.channel(), terms)) {
            member.awaitPartitions(owned -> owned.size() == PARTITIONS);
            member.leave();
        }
        assertThat(commit("polite", UUID.randomUUID().toString())).isEmpty();
        assertThat(process.get("/metrics").body()).contains("taffrail_group_memory_bytes");
    }

    /** Commits all partitions. Returns the message of a refusal, if there is one. */
    private static Optional<String> commit(String groupId, String metadata) {
        CommitRequest.Builder request = CommitRequest.newBuilder().setGroupId(groupId);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            request.addPositionsBuilder()
                    .setTopic(TOPIC)
                    .setPartition(partition)
                    .setPosition(Position.getDefaultInstance())
                    .setMetadata(metadata);
        }
        try {
            return node.groups().commit(request.build()).getResultsList().stream()
                    .filter(result -> result.getCode() != 0)
                    .map(result -> result.getMessage())
                    .findFirst();
        } catch (StatusRuntimeException e) {
            return Optional.of(e.getMessage());
        }
    }

    @Test
    void refusesNewGroups() throws Exception {
        Optional<String> refusal = Optional.empty();
        for (int group = 0; refusal.isEmpty(); group++) {
            refusal = commit("flood-" + group, "x".repeat(4_096));
        }
        assertThat(refusal.get()).contains(SETTING);
        assertThat(process.metric("taffrail_budget_used_ratio{budget=\"groups\"} "))
                .isGreaterThan(0.9);
    }

    @Test
    void refusesNewMembers() throws InterruptedException {
        Membership.Builder terms =
                Membership.newBuilder().setGroupId("crowded").setRejoinTimeoutMs(1_800_000);
        for (int topic = 0; topic < 5_000; topic++) {
            terms.addTopics("%0184d".formatted(topic));
        }
        Optional<Throwable> refusal = Optional.empty();
        while (refusal.isEmpty()) {
            try (TestMember member = TestMember.join(node.channel(), terms.build())) {
                refusal = member.awaitRefusal();
            }
        }
        assertThat(refusal.get()).hasMessageContainingAll("RESOURCE_EXHAUSTED", SETTING);
    }

    @Test
    @Tag("soak")
    void survivesParallelFloodsOfSmallGroupsAndMembersAndARestart() throws Exception {
        ExecutorService clients = Executors.newFixedThreadPool(32);
        try {
            List<Callable<Boolean>> calls = new ArrayList<>();
            for (int call = 0; call < 6_000; call++) {
                String groupId = "small-" + call;
                calls.add(() -> commit(groupId, "").isPresent());
                calls.add(GroupFloodIT::isSmallMemberRefused);
            }
            int refused = 0;
            for (Future<Boolean> result : clients.invokeAll(calls)) {
                refused += result.get() ? 1 : 0;
            }
            assertThat(refused).isGreaterThan(calls.size() / 2);
        } finally {
            clients.shutdownNow();
        }
        assertThat(process.terminate()).isZero();
        node.close();
        process.start();
        node = NodeChannel.to(process);
        Deadline.await("the coordinator runs", () -> commit("polite", "").isEmpty());
    }

    private static boolean isSmallMemberRefused() throws InterruptedException {
        Membership terms =
                Membership.newBuilder()
                        .setGroupId("crowded")
                        .addTopics(TOPIC)
                        .setRejoinTimeoutMs(1_800_000)
                        .build();
        try (TestMember member = TestMember.join(node.channel(), terms)) {
            return member.awaitRefusal().isPresent();
        }
    }
}
