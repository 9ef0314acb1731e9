// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.simulation.RecordForm;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimHistory;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimProducer;
import io.taffrail.testsupport.SimulatedStore.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the leader of one quiet partition sends to the store, with and without failures. */
final class TierRequestsTest {
    /** Time with exactly one of the broker's regular looks for the store's marker. */
    private static final Duration ROUND = Duration.ofSeconds(10);

    private final SimCluster cluster =
            SimClusterFactory.create(1, SimOptions.ALONE.withTier(TierOptions.PLAIN));
    private final SimBroker broker = cluster.brokers().get(0);
    private final SimBucket bucket = SimTiers.of(cluster).bucket();
    private final SimHistory history = new SimHistory(partition -> Long.MAX_VALUE);
    private int producers;

    private void start(long retentionMs) {
        broker.configure(List.of("tier.sweep.interval.ms=86400000"));
        cluster.nodes().forEach(SimNode::start);
        cluster.require("the broker is ready", broker::isReady);
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(SimCluster.TOPIC)
                        .setPartitionCount(1)
                        .setReplicationFactor(1)
                        .putAllConfigs(cluster.options().tierConfigs())
                        .putConfigs("retention.ms", "" + retentionMs)
                        .build();
        cluster.admin().ask("a topic", stub -> stub.createTopic(request), answer -> {});
        if (retentionMs > 0) {
            cluster.clients().history().deleting(0, Long.MAX_VALUE);
        }
        cluster.clients().history().allowLoss(); // it does not know these producers
        cluster.runFor(Duration.ofSeconds(3));
    }

    @AfterEach
    void invariantsHaveHeld() {
        assertThat(cluster.anomalies()).isEmpty();
    }

    private void writeSegment() {
        SimProducer producer =
                cluster.clients()
                        .producer(
                                "p" + producers++, SimCluster.TOPIC, 0, history, RecordForm.PLAIN);
        long before = history.acknowledgedCount();
        producer.start();
        cluster.require("a batch is stored", () -> history.acknowledgedCount() > before);
        producer.stop();
    }

    private List<Long> putsGetsListsAndDeletesOfARound() {
        Map<Request, Long> before = new EnumMap<>(Request.class);
        Stream.of(Request.values()).forEach(kind -> before.put(kind, bucket.requests(kind)));
        cluster.runFor(ROUND);
        return Stream.of(Request.values())
                .map(kind -> bucket.requests(kind) - before.get(kind))
                .toList();
    }

    private void assertAllIsUploadedWithoutGarbage() {
        TierInvariants invariants = SimTiers.of(cluster).invariants();
        assertThat(invariants.logOf(invariants.partitions().get(0)).endOffset())
                .isEqualTo(history.acknowledgedCount());
        assertThat(invariants.garbage()).isEmpty();
    }

    @Test
    void aSegmentCostsTheRequestsThatTheManualNames() {
        start(13_000);
        writeSegment();

        assertThat(putsGetsListsAndDeletesOfARound())
                .as("upload")
                .containsExactly(2L, 3L + 1, 1L, 1L);
        assertThat(putsGetsListsAndDeletesOfARound())
                .as("expiry")
                .containsExactly(1L, 2L + 1, 1L, 2L);
        assertThat(putsGetsListsAndDeletesOfARound()).as("rest").containsExactly(0L, 1L, 0L, 0L);
    }

    @Test
    void aQuietTopicCostsTheRequestsThatTheManualNames() {
        start(-1);
        writeSegment();
        cluster.runFor(ROUND);
        long gets = bucket.requests(Request.GET);
        long lists = bucket.requests(Request.LIST);
        cluster.runFor(ROUND.multipliedBy(30));

        assertThat(bucket.requests(Request.GET) - gets).isEqualTo(30 + 2);
        assertThat(bucket.requests(Request.LIST) - lists).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({".data, 1", ".manifest, 2"})
    void unreadableUploadsDoNotPileUpThroughRestarts(String suffix, long puts) {
        start(-1);
        List<String> before = bucket.keys();
        bucket.refuseReads(key -> key.endsWith(suffix) && !before.contains(key));
        writeSegment();
        assertThat(putsGetsListsAndDeletesOfARound().get(0)).isEqualTo(puts);

        for (int i = 0; i < 4; i++) {
            List<String> left = bucket.keys();
            broker.kill();
            broker.start();
            cluster.require("the next leader writes", () -> !left.containsAll(bucket.keys()));
            cluster.runFor(Duration.ofSeconds(2));
            assertThat(bucket.keys()).filteredOn(key -> key.endsWith(".data")).hasSize(1);
            assertThat(bucket.keys())
                    .filteredOn(key -> key.endsWith(".manifest"))
                    .hasSizeLessThanOrEqualTo(3);
        }

        bucket.refuseReads(key -> false);
        cluster.runFor(ROUND);
        assertAllIsUploadedWithoutGarbage();
    }

    @Test
    void anObjectThatVanishesGetsOneNewName() {
        start(-1);
        List<String> sent = new ArrayList<>();
        bucket.dropPuts(key -> key.endsWith(".data") && sent.add(key));
        writeSegment();
        cluster.runFor(ROUND);

        assertThat(sent)
                .hasSizeGreaterThan(3)
                .containsOnlyOnce(sent.get(0))
                .containsOnly(sent.get(0), sent.get(1));
    }

    @Test
    void aPutWithoutAnAnswerIsNotRepeated() {
        start(-1);
        bucket.loseAnswers(key -> true);
        writeSegment();

        assertThat(putsGetsListsAndDeletesOfARound().get(0)).isEqualTo(2);
        assertAllIsUploadedWithoutGarbage();
    }

    @Test
    void retentionDeletesWhatAFailedUploadHasLeft() {
        start(13_000);
        bucket.refuseReads(key -> key.endsWith(".data"));
        writeSegment();
        cluster.runFor(ROUND);
        assertThat(bucket.keys()).anyMatch(key -> key.endsWith(".data"));

        cluster.runFor(ROUND);
        assertThat(bucket.keys()).noneMatch(key -> key.endsWith(".data"));
    }

    @Test
    void aFailedUploadIsSweptWithoutBeingRead() {
        start(13_000);
        writeSegment();
        cluster.runFor(ROUND.multipliedBy(2));
        bucket.refuseReads(key -> key.endsWith(".data"));
        writeSegment();
        cluster.runFor(ROUND);
        assertThat(bucket.keys()).anyMatch(key -> key.endsWith(".data"));

        cluster.runFor(ROUND);
        assertThat(bucket.keys()).noneMatch(key -> key.endsWith(".data"));
    }

    /** The daily sweep would keep it if its records had expired by then. */
    @Test
    void aPutOfAFormerLeaderThatMissesTheFirstSweepIsSweptWithinMinutes() {
        start(-1);
        bucket.holdPuts(true);
        writeSegment();
        cluster.require("a PUT is late", bucket::hasHeldPuts);
        broker.kill();
        bucket.holdPuts(false);
        broker.start();
        cluster.runFor(ROUND);
        assertAllIsUploadedWithoutGarbage();
        bucket.finishLatePuts();
        assertThat(SimTiers.of(cluster).invariants().garbage()).isNotEmpty();

        cluster.runFor(Duration.ofMinutes(10));

        assertAllIsUploadedWithoutGarbage();
    }
}
