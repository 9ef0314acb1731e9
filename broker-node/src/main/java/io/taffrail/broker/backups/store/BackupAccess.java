// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.store;

import io.taffrail.api.internal.v1.RestoreReadersRequest;
import io.taffrail.api.internal.v1.RestoreReadersResponse;
import io.taffrail.api.internal.v1.TakePointRequest;
import io.taffrail.api.v1.DeleteTopicResponse;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.model.TopicId;
import io.taffrail.model.tier.BackupPoint;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Gives the admin methods that list, take and restore recovery points what they need of this
 * broker's backups: their schedule, a way to take a point, and the steps that delete and undelete a
 * topic.
 *
 * @param interval time between two points, if the broker takes them regularly
 * @param takePoint takes a point within a time, or fails with the refusal for the client
 * @param readers restores the groups and queues of a deleted topic
 */
public record BackupAccess(
        MemoryPlan memory,
        Optional<Duration> interval,
        Duration retention,
        BiFunction<TakePointRequest, Duration, CompletableFuture<BackupPoint>> takePoint,
        Sealing sealing,
        GroupsAndQueues readers) {
    /** Stop of a topic's commits at all brokers (B21). */
    public interface Sealing {
        CompletableFuture<DeleteTopicResponse> during(
                TopicId topicId,
                Supplier<CompletableFuture<BackupPoint>> point,
                Function<BackupPoint, CompletableFuture<DeleteTopicResponse>> deletion);
    }

    /**
     * Groups and queues that have read a topic of a point (B22). Each request names one partition
     * of {@code __groups}.
     */
    public interface GroupsAndQueues {
        /** Names of the readers in one partition. */
        record Found(Set<String> groups, Set<String> queues) {}

        /** Downloads the partition. Blocks. */
        Found find(RestoreReadersRequest request) throws IOException;

        /** Completes when the partition's coordinator has committed their state. */
        CompletableFuture<RestoreReadersResponse> restore(RestoreReadersRequest request);
    }
}
