// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;
import static io.taffrail.api.v1.GroupServiceGrpc.getCommitMethod;
import static io.taffrail.api.v1.GroupServiceGrpc.getDescribeGroupMethod;
import static io.taffrail.api.v1.LogServiceGrpc.getAppendMethod;
import static io.taffrail.benchmark.growth.Row.all;
import static io.taffrail.benchmark.growth.Row.one;
import static io.taffrail.benchmark.growth.Row.restart;
import static io.taffrail.benchmark.growth.Row.total;
import static io.taffrail.benchmark.growth.Site.await;
import static io.taffrail.benchmark.growth.Site.each;
import static io.taffrail.benchmark.growth.Site.repeat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;

import com.google.common.io.Resources;
import com.google.common.math.Quantiles;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import io.taffrail.benchmark.console.RunningConsole;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;

/** Rows about consumer groups. */
final class GroupRows {
    static final List<Series> ALL =
            List.of(
                    new Series(
                            "members of a Kafka group",
                            30,
                            Site::plain,
                            (site, _, to) ->
                                    verify(
                                            site.keep(new KafkaMembers(site, "g" + to, 2 * to))
                                                    .settle(to, false, 0)),
                            all("rebalance-kafka", GroupRows::joinKafka),
                            total("start-kafka", thrice(GroupRows::startKafka)),
                            new Row("rebalance-kafka-bytes", "bytes", GroupRows::bytesOfJoin)),
                    new Series(
                            "members of a group",
                            30,
                            Site::plain,
                            GroupRows::addMembers,
                            all(
                                    "rebalance-api",
                                    (site, size) -> new Member().join(site, "g" + size).leave()),
                            total("start-api", thrice(GroupRows::start))),
                    new Series(
                            "positions of a group",
                            100,
                            Site::plain,
                            (site, _, to) -> {
                                site.topic("g" + to, to);
                                verify(commit(site, "g" + to, "g" + to, to, 0));
                            },
                            one("offset-fetch-kafka", GroupRows::fetchOffset),
                            one(
                                    "offset-fetch-api",
                                    (site, size) ->
                                            site.call(
                                                                    getDescribeGroupMethod(),
                                                                    "group_id: 'g%d' only {partitions {topic: 'g%d'}}",
                                                                    size,
                                                                    size)
                                                            .getPartitionsCount()
                                                    == 1)),
                    new Series(
                            "groups",
                            1_200,
                            Site::plain,
                            (site, from, to) -> addCommits(site, from, to, 1, i -> "g" + i),
                            all(
                                    "list-groups-api",
                                    (site, size) -> site.admin.listGroups("").get().size() == size),
                            all(
                                    "list-groups-kafka",
                                    (site, size) ->
                                            site.kafka.listGroups().all().get().size() == size),
                            all("scrape", (site, size) -> await(() -> scrape(site) == size)),
                            new Row("console-idle", "us/s", GroupRows::console)),
                    new Series(
                            "committed positions",
                            15_000,
                            Site::plain,
                            (site, from, to) ->
                                    addCommits(site, from / 20, to / 20, 20, i -> "g" + i % 10),
                            restart(
                                    "restart-commits",
                                    (site, _) ->
                                            site.admin.describeGroup("g0").get().partitions().size()
                                                    == 20)));

    private GroupRows() {}

    /**
     * Commits an offset for the first partitions of a topic, and returns whether all are stored.
     */
    static boolean commit(Site site, String group, String topic, int partitions, int offset)
            throws IOException {
        String positions =
                repeat(
                        0,
                        partitions,
                        i ->
                                "positions {topic: '%s' partition: %d position {offset: %d}}"
                                        .formatted(topic, i, offset));
        return site
                .call(getCommitMethod(), "group_id: '%s' allow_rewind: true %s", group, positions)
                .getResultsList()
                .stream()
                .allMatch(result -> result.getCode() == 0);
    }

    private static void addCommits(
            Site site, int from, int to, int partitions, IntFunction<String> group)
            throws IOException {
        site.topic("out", partitions);
        each(
                0,
                partitions,
                i ->
                        site.call(
                                getAppendMethod(),
                                "topic: 'out' partition: %d %s",
                                i,
                                "records {value: 'x'}".repeat(100)));
        each(from, to, i -> verify(commit(site, group.apply(i), "out", partitions, i % 100)));
    }

    private static boolean joinKafka(Site site, int size) throws IOException {
        var request = KafkaMembers.first("g" + size, site.newName());
        return site.call(request, 1, new ConsumerGroupHeartbeatResponseData()).memberEpoch() > 0
                && leave(site, request);
    }

    static boolean leave(Site site, ConsumerGroupHeartbeatRequestData member) throws IOException {
        return site.call(member.setMemberEpoch(-1), 1, new ConsumerGroupHeartbeatResponseData())
                        .errorCode()
                == 0;
    }

    /** Returns the median, because one start of a small group is too short to measure. */
    private static Row.Cost thrice(Row.Cost cost) {
        return (site, size) ->
                Quantiles.median()
                        .compute(cost.at(site, size), cost.at(site, size), cost.at(site, size));
    }

    /** Returns the cost of a new group, until all its members have their partitions. */
    private static double startKafka(Site site, int size) throws Exception {
        String name = site.newName();
        site.topic(name, 2 * size);
        try (KafkaMembers members = new KafkaMembers(site, name, 2 * size)) {
            return site.cpu().once(() -> members.settle(size, false, 5));
        }
    }

    private static double start(Site site, int size) throws Exception {
        String name = site.newName();
        site.topic(name, 2 * size);
        return site.cpu()
                .once(() -> {
                    each(0, size, _ -> new Member().join(site, name));
                    return true;
                });
    }

    private static double bytesOfJoin(Site site, int size) throws Exception {
        long before = Site.bytes(site.node.data(), "__groups");
        for (int i = 0; i < 20; i++) {
            verify(joinKafka(site, size));
        }
        site.cpu().awaitQuiet();
        return (Site.bytes(site.node.data(), "__groups") - before) / 20.0 / size;
    }

    private static void addMembers(Site site, int from, int to) throws Exception {
        site.topic("g" + to, 2 * to);
        each(0, to, _ -> new Member().join(site, "g" + to));
    }

    /** Has Kafka's admin client send FindCoordinator and OffsetFetch. */
    private static boolean fetchOffset(Site site, int size) throws Exception {
        var partition = new TopicPartition("g" + size, 1);
        var spec = new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(partition));
        var found =
                site.kafka
                        .listConsumerGroupOffsets(Map.of("g" + size, spec))
                        .partitionsToOffsetAndMetadata()
                        .get();
        return found.size() == 1 && found.get(partition).offset() == 0;
    }

    /** Returns the number of groups at the previous scrape, and lets the node count them again. */
    private static int scrape(Site site) throws Exception {
        int groups = (int) site.node.metric("taffrail_groups ");
        site.cpu().awaitQuiet();
        return groups;
    }

    /** Returns what a console without visitors costs the node for each group. */
    private static double console(Site site, int size) throws Exception {
        double idle = site.cpu().idleRate();
        try (RunningConsole console = RunningConsole.start(site.node.api())) {
            double rate = site.cpu().rate(6_000);
            URL page = URI.create("http://" + console.address() + "/groups").toURL();
            verify(
                    await(() ->
                            Resources.toString(page, UTF_8)
                                    .contains(String.format(Locale.ROOT, "of %,d", size))));
            return Math.max(0, rate - idle) / size;
        }
    }

    /** Member that releases revoked partitions at once. Thread-safe. */
    private static final class Member implements StreamObserver<JoinResponse> {
        private final CompletableFuture<Boolean> joined = new CompletableFuture<>();
        private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
        private StreamObserver<JoinRequest> requests;

        Member join(Site site, String group) throws Exception {
            requests = GroupServiceGrpc.newStub(site.channel).join(this);
            send(
                    JoinRequest.newBuilder()
                            .setOpen(Membership.newBuilder().setGroupId(group).addTopics(group)));
            verify(joined.get(1, MINUTES));
            return this;
        }

        boolean leave() throws Exception {
            send(JoinRequest.newBuilder().setLeave(true));
            return ended.get(1, MINUTES);
        }

        private synchronized void send(JoinRequest.Builder request) {
            requests.onNext(request.build());
        }

        @Override
        public void onNext(JoinResponse response) {
            joined.complete(response.hasJoined());
            if (response.getChanges().getRevokedCount() > 0) {
                send(
                        JoinRequest.newBuilder()
                                .addAllReleased(response.getChanges().getRevokedList()));
            }
        }

        @Override
        public void onError(Throwable error) {
            joined.completeExceptionally(error);
            ended.completeExceptionally(error);
        }

        @Override
        public void onCompleted() {
            ended.complete(true);
        }
    }
}
