// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.tier;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.api.v1.PartitionDescription;
import io.taffrail.api.v1.PartitionTier;
import io.taffrail.api.v1.RestoreTopicRequest;
import io.taffrail.api.v1.RestoreTopicResponse;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.client.PartitionRef;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.EnvironmentFailure;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Client of one broker that restores topics and follows their uploads. Thread-safe. */
public final class TierClient implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final ManagedChannel channel;

    public TierClient(HostPort broker) {
        this.channel =
                Grpc.newChannelBuilder(broker.toString(), InsecureChannelCredentials.create())
                        .build();
    }

    public Channel channel() {
        return channel;
    }

    private AdminServiceBlockingStub admin() {
        return AdminServiceGrpc.newBlockingStub(channel)
                .withWaitForReady()
                .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    public RestoreTopicResponse restore(RestoreTopicRequest.Builder request) {
        return admin().restoreTopic(request.build());
    }

    /** Returns a topic with the offsets and uploads that its leaders report. */
    public TopicDescription describe(String topic) {
        return admin().describeTopic(
                        DescribeTopicRequest.newBuilder()
                                .setTopic(topic)
                                .setIncludeProgress(true)
                                .build())
                .getTopic();
    }

    /** Waits until all partitions of a topic meet a condition, and returns that description. */
    public TopicDescription awaitAll(
            String topic, String what, Predicate<PartitionDescription> condition)
            throws InterruptedException {
        return await(topic, what, all -> all.getPartitionsList().stream().allMatch(condition));
    }

    /** Waits until a topic meets a condition, and returns that description. */
    public TopicDescription await(String topic, String what, Predicate<TopicDescription> condition)
            throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        Object last;
        do {
            try {
                TopicDescription description = describe(topic);
                if (condition.test(description)) {
                    return description;
                }
                last = description.getPartitionsList().stream().limit(3).toList();
            } catch (StatusRuntimeException e) {
                last = e;
            }
            TimeUnit.MILLISECONDS.sleep(25);
        } while (System.nanoTime() - deadline < 0);
        throw new EnvironmentFailure(
                "not within %s in %s: %s. Last answer: %s".formatted(PATIENCE, topic, what, last));
    }

    /** Waits until only the store has the records below an offset. */
    public PartitionTier awaitRemote(PartitionRef partition, long offset)
            throws InterruptedException {
        int number = partition.partition();
        return await(
                        partition.topic(),
                        "partition " + number + " has a local start of at least " + offset,
                        all -> all.getPartitions(number).getTier().getLocalStartOffset() >= offset)
                .getPartitions(number)
                .getTier();
    }

    /** Waits until no closed segment of a topic is left to upload. */
    public TopicDescription awaitUploads(String topic, long segmentBytes)
            throws InterruptedException {
        return awaitAll(
                topic,
                "all closed segments are uploaded",
                each ->
                        each.hasTier()
                                && each.getTier().getPendingBytes() <= segmentBytes
                                && each.getTier().getUploadLag().getSeconds() == 0
                                && each.getTier().getUploadLag().getNanos() == 0);
    }

    /** Returns all objects below a folder of a store, ordered by key. */
    public static List<ObjectStore.Listed> listAll(ObjectStore store, String folder)
            throws StoreException {
        List<ObjectStore.Listed> all = new ArrayList<>();
        for (List<ObjectStore.Listed> page = store.list(folder, "");
                !page.isEmpty();
                page = store.list(folder, all.get(all.size() - 1).key())) {
            all.addAll(page);
        }
        return all;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
