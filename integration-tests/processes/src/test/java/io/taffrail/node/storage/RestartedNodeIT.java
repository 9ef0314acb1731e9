// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.InitProducerResponse;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.PlainProducer;
import io.taffrail.node.load.NodeChannel;
import io.taffrail.workload.Deadline;
import io.taffrail.workload.History;
import io.taffrail.workload.History.Place;
import io.taffrail.workload.HistoryChecker;
import io.taffrail.workload.NumberedLoad;
import io.taffrail.workload.SteadyReader;
import io.taffrail.workload.WholeLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops and kills a node while producers and readers are active. */
@Tag("processes")
class RestartedNodeIT {
    private static final String TOPIC = "killed";
    private static final int PARTITIONS = 4;
    private static final int RECORDS_BETWEEN_KILLS = 2_000;

    private final History history = new History();
    @TempDir private Path folder;

    @Test
    void keepsEachAcknowledgedRecordOnceAndInOrder() throws Exception {
        runThroughKills(1);
    }

    @Test
    @Tag("soak")
    void keepsEachAcknowledgedRecordThroughManyKills() throws Exception {
        runThroughKills(60);
    }

    private void runThroughKills(int kills) throws Exception {
        try (NodeProcess node = NodeProcess.start(folder);
                TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            createTopic(client, TOPIC, PARTITIONS);
            try (SteadyReader steady = reader(client, "steady", Long.MAX_VALUE);
                    SteadyReader dying = reader(client, "dying", 1_000)) {
                long stored = runLoad(node, client, kills);
                steady.awaitCount(stored);
                dying.awaitCount(stored);
            }
        }
        assertThat(HistoryChecker.check(history)).isEmpty();
    }

    private static void createTopic(TaffrailClient client, String topic, int partitions) {
        TaffrailClient.await(
                client.admin().createTopic(NewTopic.named(topic).withPartitionCount(partitions)));
    }

    /**
     * Stops the node once and kills it {@code kills} times while producers send. Returns the number
     * of records in the topic afterwards.
     */
    private long runLoad(NodeProcess node, TaffrailClient client, int kills) throws Exception {
        NumberedLoad one = load(client, "one");
        NumberedLoad other = load(client, "other");
        try (one;
                other) {
            stopAnswersEverything(node, client);
            for (int kill = 0; kill < kills; kill++) {
                crashRepeatsNothing(node, client, "idempotent-" + kill);
            }
            awaitAcknowledged(RECORDS_BETWEEN_KILLS);
        }
        assertThat(one.failures()).isEmpty();
        assertThat(other.failures()).isEmpty();
        return WholeLog.read(client, TOPIC, PARTITIONS, history);
    }

    /**
     * Restarts the node while a client sends that is not idempotent. A node that stops answers
     * everything that it has written, so that such a client repeats nothing that is stored.
     */
    private void stopAnswersEverything(NodeProcess node, TaffrailClient client) throws Exception {
        ProduceOpen.Builder open = ProduceOpen.newBuilder().setTopic("plain");
        produceOver(node, client, open, () -> assertThat(node.terminate()).isZero());
    }

    /** Kills the node, which cannot answer everything, while a simple idempotent client sends. */
    private void crashRepeatsNothing(NodeProcess node, TaffrailClient client, String topic)
            throws Exception {
        InitProducerResponse identity;
        try (NodeChannel channel = NodeChannel.to(node)) {
            identity = channel.log().initProducer(InitProducerRequest.getDefaultInstance());
        }
        ProduceOpen.Builder open =
                ProduceOpen.newBuilder()
                        .setTopic(topic)
                        .setProducerId(identity.getProducerId())
                        .setProducerEpoch(identity.getProducerEpoch());
        long pid = node.pid();
        produceOver(node, client, open, node::kill);
        assertThat(node.pid()).isNotEqualTo(pid);
    }

    private void produceOver(
            NodeProcess node, TaffrailClient client, ProduceOpen.Builder open, Runnable end)
            throws Exception {
        String topic = open.getTopic();
        createTopic(client, topic, 1);
        try (PlainProducer producer = new PlainProducer(node.api(), open.build())) {
            awaitAcknowledged(RECORDS_BETWEEN_KILLS);
            producer.awaitAnswers(200);
            end.run();
            node.start();
            producer.awaitAnswers(200);
            int sent = producer.finish();
            assertThat(producer.resent()).as("requests in flight at the end").isPositive();
            History stored = new History();
            WholeLog.read(client, topic, 1, stored);
            assertThat(stored.partition(0).contents())
                    .extracting(Place::value)
                    .isEqualTo(IntStream.range(0, sent).mapToObj(Integer::toString).toList());
        }
    }

    private NumberedLoad load(TaffrailClient client, String name) {
        return new NumberedLoad(
                client.newProducer(), TOPIC, PARTITIONS, name, history, () -> Duration.ofMillis(1));
    }

    private SteadyReader reader(TaffrailClient client, String name, long lifeRecords) {
        return new SteadyReader(client, TOPIC, PARTITIONS, name, history, lifeRecords, Set.of());
    }

    private void awaitAcknowledged(int more) throws Exception {
        long target = history.acknowledgedCount() + more;
        Deadline.await(
                target + " records are acknowledged", () -> history.acknowledgedCount() >= target);
    }
}
