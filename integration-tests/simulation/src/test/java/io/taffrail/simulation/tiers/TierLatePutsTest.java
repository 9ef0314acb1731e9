// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DeleteTopicRequest;
import io.taffrail.simulation.RecordForm;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimHistory;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimProducer;
import io.taffrail.tier.store.ObjectContent;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the simulation accepts a late PUT which brokers must keep, because it looks like an
 * object that was put back (S6, S7).
 */
final class TierLatePutsTest {
    private static final String TOPIC = SimCluster.TOPIC;
    private final SimCluster cluster =
            SimClusterFactory.create(1, SimOptions.ALONE.withTier(TierOptions.PLAIN));
    private final SimBucket bucket = SimTiers.of(cluster).bucket();

    @BeforeEach
    void letARetryOvertakeAPut() {
        cluster.nodes().forEach(SimNode::start);
        cluster.require("the broker is ready", cluster.brokers().get(0)::isReady);
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setPartitionCount(1)
                        .setReplicationFactor(1)
                        .putAllConfigs(cluster.options().tierConfigs())
                        .build();
        cluster.admin().ask("a topic", stub -> stub.createTopic(request), answer -> {});
        settle();
        bucket.holdPuts(true);
        cluster.clients().history().allowLoss(); // it does not know this producer
        SimHistory history = new SimHistory(partition -> Long.MAX_VALUE);
        SimProducer producer = cluster.clients().producer("p", TOPIC, 0, history, RecordForm.PLAIN);
        producer.start();
        cluster.require("a PUT times out", bucket::hasHeldPuts);
        producer.stop();
        bucket.holdPuts(false);
        settle();
        assertThat(data()).isNotEmpty();
    }

    private void settle() {
        cluster.runFor(Duration.ofSeconds(5));
    }

    private List<String> data() {
        return bucket.keys().stream().filter(key -> key.endsWith(".data")).toList();
    }

    private void deleteTopic() {
        DeleteTopicRequest request = DeleteTopicRequest.newBuilder().setTopic(TOPIC).build();
        cluster.admin().ask("no topic", stub -> stub.deleteTopic(request), answer -> {});
        settle();
    }

    private void requireNoGarbage() throws IOException {
        new TierEnding(cluster, () -> false).requireNoGarbage();
    }

    private void landThePutAndEnd() throws IOException {
        assertThat(data()).isEmpty();
        bucket.finishLatePuts();
        cluster.nodes().forEach(node -> node.clock().step(Duration.ofHours(1)));
        settle();
        assertThat(data()).as("kept").hasSize(1);

        requireNoGarbage();

        assertThat(cluster.anomalies()).isEmpty();
        assertThat(data()).isEmpty();
    }

    @Test
    void theOperatorRemovesAPutThatLandsAfterItsTopicWasDeleted() throws IOException {
        deleteTopic();

        landThePutAndEnd();
    }

    @Test
    void theOperatorDeletesAPutThatLandsAfterItsRecordsHaveExpired() throws IOException {
        cluster.clients().history().deleting(0, Long.MAX_VALUE);
        AlterTopicConfigRequest request =
                AlterTopicConfigRequest.newBuilder()
                        .setTopic(TOPIC)
                        .putConfigs("retention.ms", "1000")
                        .build();
        cluster.admin().ask("retention", stub -> stub.alterTopicConfig(request), answer -> {});
        settle();

        landThePutAndEnd();
    }

    @Test
    void aKeptTierWithoutALatePutIsGarbage() throws IOException {
        String key = data().get(0);
        deleteTopic();
        bucket.put(key, ObjectContent.of(new byte[1]));

        requireNoGarbage();

        assertThat(cluster.anomalies()).singleElement().asString().contains("no manifest needs");
    }
}
