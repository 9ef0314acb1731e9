// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.cluster.TopicImage;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Finds a topic that may be newer than this broker's metadata. If the topic is not known, it waits
 * for newer metadata before it refuses the request.
 */
final class FreshTopicLookup {
    private FreshTopicLookup() {}

    /** Finds a topic by its name. Fails with a {@link RefusedException}. */
    static CompletableFuture<TopicImage> find(
            ProduceServices services, String name, AppendCancellation cancellation) {
        return find(
                services,
                new PartitionQuery(name, 0, Optional.empty(), OptionalInt.empty()),
                cancellation);
    }

    /** Finds the topic that has a partition. Fails with a {@link RefusedException}. */
    static CompletableFuture<TopicImage> find(
            ProduceServices services, PartitionQuery needed, AppendCancellation cancellation) {
        Optional<TopicImage> known = known(services, needed);
        if (known.isPresent()) {
            return CompletableFuture.completedFuture(known.get());
        }
        // Looking for a partition waits for newer metadata.
        return cancellation
                .unlessCancelled(services.partitions().find(needed), PartitionLookup.Failed::new)
                .thenApply(lookup -> known(services, needed).orElseThrow(() -> unknown(lookup)));
    }

    private static Optional<TopicImage> known(ProduceServices services, PartitionQuery needed) {
        return services.cluster()
                .image()
                .topic(needed.topic())
                .filter(topic ->
                        needed.topicId().stream().allMatch(topic.topic().topicId()::equals))
                .filter(topic -> needed.partition() < topic.partitions().size());
    }

    private static CompletionException unknown(PartitionLookup lookup) {
        return new CompletionException(
                new RefusedException(
                        lookup instanceof PartitionLookup.Failed failed
                                ? failed.failure()
                                : LogFailure.of(
                                        LogError.UNKNOWN_TOPIC, "the topic does not exist")));
    }
}
