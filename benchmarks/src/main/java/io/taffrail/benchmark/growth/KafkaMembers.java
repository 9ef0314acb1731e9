// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.taffrail.gateway.Wire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Members of a Kafka group that read nothing, each on a virtual thread. Group and topic have one
 * name.
 */
final class KafkaMembers implements AutoCloseable {
    private final List<Thread> threads = new ArrayList<>();
    private final Map<Wire, Integer> loads = new ConcurrentHashMap<>();
    private final Site site;
    private final String name;
    private final int partitions;

    KafkaMembers(Site site, String name, int partitions) {
        this.site = site;
        this.name = name;
        this.partitions = partitions;
    }

    /** Creates the topic, starts members, and returns whether they get even shares in time. */
    boolean settle(int count, boolean classic, int pauseMs) throws Exception {
        site.topic(name, partitions);
        // Real members are separate processes, so a busy node does not delay their starts.
        for (long due = System.nanoTime(); threads.size() < count; due += pauseMs * 1_000_000L) {
            NANOSECONDS.sleep(due - System.nanoTime());
            threads.add(Thread.startVirtualThread(() -> run(classic)));
        }
        return Site.await(() -> {
            var all = loads.values().stream().mapToInt(load -> load).summaryStatistics();
            return all.getCount() == count
                    && all.getSum() == partitions
                    && all.getMax() - all.getMin() <= 1;
        });
    }

    private void run(boolean classic) {
        try (Wire wire = new Wire(site.kafkaAddress)) {
            String id = classic ? "" : site.newName();
            while (true) {
                id = classic ? joinClassic(wire, id) : join(wire, id);
                loads.remove(wire);
            }
        } catch (IOException | InterruptedException e) {
            // The run is over. A member that ends before is missing from the balance.
        }
    }

    /** Returns the first heartbeat of a member with {@code group.protocol=consumer}. */
    static ConsumerGroupHeartbeatRequestData first(String group, String member) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setRebalanceTimeoutMs(300_000)
                .setSubscribedTopicNames(List.of(group))
                .setTopicPartitions(List.of());
    }

    /**
     * Sends heartbeats until the member is fenced. Like Kafka's clients, it sends only the fields
     * that have changed, and acknowledges a new assignment at once.
     */
    private String join(Wire wire, String id) throws IOException, InterruptedException {
        var request = first(name, id);
        var owned = request.topicPartitions();
        while (true) {
            var answer = wire.call(request, 1, new ConsumerGroupHeartbeatResponseData());
            if (answer.errorCode() != 0) {
                Thread.sleep(1_000);
                if (Errors.forCode(answer.errorCode()).exception() instanceof RetriableException) {
                    request =
                            first(name, id)
                                    .setMemberEpoch(request.memberEpoch())
                                    .setTopicPartitions(owned);
                    continue;
                }
                return id;
            }
            var assigned = answer.assignment() == null ? owned : partitionsOf(answer.assignment());
            request =
                    new ConsumerGroupHeartbeatRequestData()
                            .setGroupId(name)
                            .setMemberId(id)
                            .setMemberEpoch(answer.memberEpoch());
            loads.put(wire, assigned.stream().mapToInt(topic -> topic.partitions().size()).sum());
            if (assigned.equals(owned)) {
                Thread.sleep(answer.heartbeatIntervalMs());
            } else {
                owned = assigned;
                request.setTopicPartitions(owned);
            }
        }
    }

    private static List<TopicPartitions> partitionsOf(
            ConsumerGroupHeartbeatResponseData.Assignment assignment) {
        return assignment.topicPartitions().stream()
                .map(topic ->
                        new TopicPartitions()
                                .setTopicId(topic.topicId())
                                .setPartitions(topic.partitions()))
                .toList();
    }

    /** Takes part in one generation, and returns the member's id for the next. */
    private String joinClassic(Wire wire, String id) throws IOException, InterruptedException {
        var join =
                new JoinGroupRequestData()
                        .setGroupId(name)
                        .setMemberId(id)
                        .setProtocolType("consumer")
                        .setSessionTimeoutMs(45_000)
                        .setRebalanceTimeoutMs(300_000);
        byte[] topics =
                Utils.toArray(
                        ConsumerProtocol.serializeSubscription(new Subscription(List.of(name))));
        join.protocols()
                .add(
                        new JoinGroupRequestData.JoinGroupRequestProtocol()
                                .setName("roundrobin")
                                .setMetadata(topics));
        var joined = wire.call(join, 5, new JoinGroupResponseData());
        if (joined.errorCode() != 0) {
            Thread.sleep(joined.errorCode() == Errors.MEMBER_ID_REQUIRED.code() ? 0 : 100);
            return joined.errorCode() == Errors.UNKNOWN_MEMBER_ID.code()
                    ? ""
                    : id.isEmpty() ? joined.memberId() : id;
        }
        var sync =
                new SyncGroupRequestData()
                        .setGroupId(name)
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId());
        for (var member : joined.members()) {
            var share =
                    IntStream.iterate(
                                    sync.assignments().size(),
                                    i -> i < partitions,
                                    i -> i + joined.members().size())
                            .mapToObj(i -> new TopicPartition(name, i))
                            .toList();
            sync.assignments()
                    .add(
                            new SyncGroupRequestData.SyncGroupRequestAssignment()
                                    .setMemberId(member.memberId())
                                    .setAssignment(
                                            Utils.toArray(
                                                    ConsumerProtocol.serializeAssignment(
                                                            new Assignment(share)))));
        }
        var synced = wire.call(sync, 3, new SyncGroupResponseData());
        if (synced.errorCode() == 0) {
            loads.put(
                    wire,
                    ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(synced.assignment()))
                            .partitions()
                            .size());
            var beat =
                    new HeartbeatRequestData()
                            .setGroupId(name)
                            .setMemberId(joined.memberId())
                            .setGenerationId(joined.generationId());
            do {
                Thread.sleep(3_000);
            } while (wire.call(beat, 3, new HeartbeatResponseData()).errorCode() == 0);
        }
        return joined.memberId();
    }

    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
    }
}
