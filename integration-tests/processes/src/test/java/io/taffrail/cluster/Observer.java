// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Credentials;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.workload.Deadline;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * Reads the state of a cluster through a broker that the test chooses, because a broker that is
 * paused or cut off has old metadata.
 */
public final class Observer implements AutoCloseable {
    private final ClusterProcesses cluster;
    private final Credentials credentials;
    private final Map<Integer, TaffrailClient> clients = new HashMap<>();

    public Observer(ClusterProcesses cluster) {
        this(cluster, Credentials.NONE);
    }

    public Observer(ClusterProcesses cluster, Credentials credentials) {
        this.cluster = cluster;
        this.credentials = credentials;
    }

    /** Returns a client that connects through this broker. */
    public TaffrailClient through(int broker) {
        return clients.computeIfAbsent(
                broker,
                id ->
                        TaffrailClient.connect(
                                ClientSettings.of(cluster.node(id).api().toString())
                                        .withCredentials(credentials)));
    }

    /** Returns the topic's description from this broker. */
    public TopicDescription topic(int broker, String topic) {
        return TaffrailClient.await(through(broker).admin().describeTopic(topic));
    }

    PartitionDescription partition(int broker, String topic, int partition) {
        return topic(broker, topic).partitions().get(partition);
    }

    ClusterDescription cluster(int broker) {
        return TaffrailClient.await(through(broker).admin().describeCluster());
    }

    /** Waits until this broker knows an active controller, and returns its id. */
    public int activeController(int broker) throws Exception {
        AtomicReference<OptionalInt> known = new AtomicReference<>();
        awaitCluster(
                broker,
                "has an active controller",
                cluster -> {
                    known.set(cluster.activeControllerId());
                    return known.get().isPresent();
                });
        return known.get().getAsInt();
    }

    public Optional<BrokerSummary> broker(int through, int id) {
        return cluster(through).brokers().stream()
                .filter(broker -> broker.brokerId() == id)
                .findFirst();
    }

    /** Waits until this broker's metadata of a partition meets the condition. */
    public void awaitPartition(
            int broker,
            String topic,
            int partition,
            String what,
            Predicate<PartitionDescription> condition)
            throws Exception {
        AtomicReference<PartitionDescription> last = new AtomicReference<>();
        boolean met =
                Deadline.isMet(() ->
                        unlessItPasses(() -> {
                            last.set(partition(broker, topic, partition));
                            return condition.test(last.get());
                        }));
        requireInTime(
                met,
                "%s-%d %s; broker %d sees %s"
                        .formatted(topic, partition, what, broker, last.get()));
    }

    /** Waits until every replica of a topic is in sync. */
    public void awaitInSync(int broker, String topic) throws Exception {
        AtomicReference<List<PartitionDescription>> last = new AtomicReference<>();
        boolean met =
                Deadline.isMet(() ->
                        unlessItPasses(() -> {
                            last.set(topic(broker, topic).partitions());
                            return last.get().stream().allMatch(Observer::isInSync);
                        }));
        requireInTime(
                met,
                "all replicas of %s are in sync; broker %d sees %s"
                        .formatted(topic, broker, last.get()));
    }

    private static boolean isInSync(PartitionDescription partition) {
        return partition.leaderId().isPresent()
                && partition.isr().size() == partition.replicas().size();
    }

    /** Waits until this broker's description of the cluster meets the condition. */
    public void awaitCluster(int broker, String what, Predicate<ClusterDescription> condition)
            throws Exception {
        Deadline.await(
                "the cluster " + what, () -> unlessItPasses(() -> condition.test(cluster(broker))));
    }

    /** Waits until broker {@code id} is fenced. */
    public void awaitFenced(int through, int id) throws Exception {
        Deadline.await(
                "broker " + id + " is fenced",
                () ->
                        unlessItPasses(() ->
                                broker(through, id).orElseThrow().state()
                                        == BrokerSummary.State.FENCED));
    }

    /** Returns a running node that is not one of {@code ids}. */
    public int otherThan(Integer... ids) {
        return cluster.nodes().stream()
                .filter(ClusterNode::isAlive)
                .map(ClusterNode::id)
                .filter(id -> !List.of(ids).contains(id))
                .findFirst()
                .orElseThrow();
    }

    /** Returns false if a request fails, because that can happen during a fault. */
    private static boolean unlessItPasses(Question question) {
        try {
            return question.ask();
        } catch (TaffrailException e) {
            return false;
        }
    }

    /** Condition that is checked repeatedly. */
    private interface Question {
        boolean ask();
    }

    @Override
    public void close() {
        clients.values().forEach(TaffrailClient::close);
    }
}
