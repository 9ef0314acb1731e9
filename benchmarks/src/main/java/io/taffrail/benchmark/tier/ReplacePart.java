// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Report;
import io.taffrail.benchmark.Samples;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.Election;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import io.taffrail.testsupport.StoreRelay;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Measurement of how the history in the store affects the replacement of a broker. Node 0 has two
 * topics with equal tails. Broker 1 has the short one too, and broker 2 the long one.
 */
final class ReplacePart {
    private static final int SHORT_SEGMENTS = 2;
    private static final int LONG_SEGMENTS = 10 * SHORT_SEGMENTS;
    private static final int TAIL_SEGMENTS = 2;

    /** Limit for the rounds, because a broker that is fenced a third time must wait for 30 s. */
    private static final int MAX_ROUNDS = 2;

    /** Follower with a relay of its own, which counts its requests, and with its results. */
    private static final class Follower {
        private final ClusterNode node;
        private final StoreRelay relay;
        private final PartitionRef partition;
        private final List<Double> seconds = new ArrayList<>();
        private final List<Double> secondsAfterStart = new ArrayList<>();
        private final List<Double> requests = new ArrayList<>();
        private long end;

        Follower(ClusterNode node, StoreRelay relay) {
            this.node = node;
            this.relay = relay;
            this.partition = PartitionRef.of("replace-" + node.id(), 0);
        }
    }

    private final Site site;
    private final TieredCluster cluster;

    private ReplacePart(Site site, TieredCluster cluster) {
        this.site = site;
        this.cluster = cluster;
    }

    static void run(Site site) throws Exception {
        try (StoreRelay first = site.store().newRelay();
                StoreRelay second = site.store().newRelay();
                TieredCluster cluster = site.start(ClusterOptions.combined(1))) {
            ReplacePart part = new ReplacePart(site, cluster);
            part.measure(part.add(1, first, SHORT_SEGMENTS), part.add(2, second, LONG_SEGMENTS));
        }
    }

    private Follower add(int id, StoreRelay relay, int historySegments) throws Exception {
        ClusterNode node = cluster.processes().prepareBroker(id);
        node.process().set("tier.s3.endpoint=" + relay.endpoint());
        node.process().environment(site.store().server().environment());
        node.start();
        Follower follower = new Follower(node, relay);
        String topic = follower.partition.topic();
        long segmentBytes = site.scale().segmentBytes();
        cluster.create(
                site.remoteTopic(topic)
                        .withAssignments(
                                List.of(List.of(id, 0))) // preferred, so that it stays elected
                        .withConfig("min.insync.replicas", "1"));
        long historyEnd = cluster.fillStore(follower.partition, historySegments, segmentBytes);
        TaffrailClient.await(
                cluster.client()
                        .admin()
                        .alterTopicConfig(topic, Map.of(), Set.of("local.retention.bytes")));
        long localStart = cluster.tiers().awaitRemote(follower.partition, 1).getLocalStartOffset();
        follower.end = localStart + NumberedRecords.countOf(TAIL_SEGMENTS * segmentBytes);
        cluster.append(follower.partition, historyEnd, follower.end);
        TieredCluster.require(
                cluster.tiers()
                                .awaitUploads(topic, segmentBytes)
                                .getPartitions(0)
                                .getTier()
                                .getLocalStartOffset()
                        == localStart,
                "the tail of " + topic + " has lost records");
        site.report()
                .note(
                        "%s has %d MB only in the store, and a tail of %d MB",
                        topic,
                        localStart * NumberedRecords.BYTES / 1_000_000,
                        (follower.end - localStart) * NumberedRecords.BYTES / 1_000_000);
        return follower;
    }

    private void measure(Follower shorter, Follower longer) throws Exception {
        for (int round = 0; round < Math.min(MAX_ROUNDS, site.scale().rounds()); round++) {
            replace(round % 2 == 0 ? longer : shorter);
            replace(round % 2 == 0 ? shorter : longer);
        }
        check(shorter);
        check(longer);
        Report report = site.report();
        report.row("replace: from launch until in sync, s", shorter.seconds);
        report.row("replace: the same with ten times the history, s", longer.seconds);
        report.row("replace: from its open port until in sync, s", shorter.secondsAfterStart);
        report.row("replace: the same with ten times the history, s", longer.secondsAfterStart);
        report.row("replace: its requests to the store", shorter.requests);
        report.row("replace: the same with ten times the history", longer.requests);
        report.atMost(
                "replace: time with ten times the history / with one",
                new Samples(longer.seconds).ratioTo(new Samples(shorter.seconds)),
                1.3,
                1.0);
    }

    private void replace(Follower follower) throws Exception {
        int id = follower.node.id();
        String topic = follower.partition.topic();
        follower.node.kill();
        follower.node.loseDisk();
        TieredCluster.await("broker " + id + " is fenced", () -> isFenced(id));
        TaffrailClient.await(cluster.client().admin().replaceDisk(id));
        cluster.tiers().awaitAll(topic, "the ISR has shrunk", each -> each.getIsrCount() == 1);

        long requestsBefore = follower.relay.requests();
        long launch = System.nanoTime();
        follower.node.launch();
        follower.node.process().awaitServing();
        long serving = System.nanoTime();
        cluster.tiers().awaitAll(topic, "the ISR has grown", each -> each.getIsrCount() == 2);
        follower.seconds.add(Report.secondsSince(launch));
        follower.secondsAfterStart.add(Report.secondsSince(serving));
        follower.requests.add((double) (follower.relay.requests() - requestsBefore));
    }

    private boolean isFenced(int id) {
        return TaffrailClient.await(cluster.client().admin().describeCluster()).brokers().stream()
                .anyMatch(each ->
                        each.brokerId() == id && each.state() == BrokerSummary.State.FENCED);
    }

    /** Makes the new broker the leader, and reads the history and the tail from it. */
    private void check(Follower follower) throws InterruptedException {
        int id = follower.node.id();
        TaffrailClient.await(
                cluster.client()
                        .admin()
                        .electLeaders(
                                new Election(
                                        Election.Type.CLEAN,
                                        List.of(follower.partition),
                                        OptionalInt.of(id))));
        cluster.tiers()
                .awaitAll(
                        follower.partition.topic(),
                        "broker " + id + " leads",
                        each -> each.hasOffsets() && each.getLeaderId() == id);
        NumberedRecords.checkAll(cluster.client(), Map.of(follower.partition, follower.end));
    }
}
