// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.queues.decide.TaskQueueSettings;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;

/**
 * Checks that dead letters cannot travel from queue to queue in a circle, in which one record would
 * fill the disk (Q16). A topic is the dead-letter topic of at most one queue, so there is only one
 * path to follow back from it. Thread-safe.
 */
final class DeadLetterCycleCheck {
    private static final Duration AT_MOST = Duration.ofSeconds(2);

    private final Function<QueueRequest, CompletableFuture<List<Optional<QueueResponse>>>>
            coordinators;
    private final TimeLimit limit;

    DeadLetterCycleCheck(
            Function<QueueRequest, CompletableFuture<List<Optional<QueueResponse>>>> coordinators,
            ScheduledExecutorService timer) {
        this.coordinators = coordinators;
        this.limit = new TimeLimit(timer, AT_MOST);
    }

    /**
     * Returns why a new queue must not have its dead topic. Fails if a coordinator does not answer.
     */
    CompletableFuture<Optional<LogFailure>> refusalOfNew(TaskQueueSettings settings) {
        LogFailure taken =
                LogFailure.of(
                        LogError.INVALID_CONFIG,
                        "%s is the dead topic of another queue: choose another one"
                                .formatted(settings.deadTopic()));
        return sourceOf(settings.deadTopic())
                .thenCompose(source ->
                        source.isPresent()
                                ? CompletableFuture.completedFuture(Optional.of(taken))
                                : circle(settings, "choose another dead topic"));
    }

    /** Returns why a letter of an existing queue must wait. Never fails. */
    CompletableFuture<Optional<LogFailure>> refusalOfLetter(TaskQueueSettings settings) {
        return ifKnown(circle(settings, "delete one of these queues"));
    }

    /** Returns a refusal only if all coordinators answer soon. */
    CompletableFuture<Optional<LogFailure>> ifKnown(
            CompletableFuture<Optional<LogFailure>> refusal) {
        return limit.orElse(refusal.exceptionally(thrown -> Optional.empty()), Optional.empty());
    }

    /** Names no other queue, because the caller may lack the permission to see it. */
    private CompletableFuture<Optional<LogFailure>> circle(
            TaskQueueSettings settings, String remedy) {
        String why =
                "dead letters would go round in a circle, because other queues carry them from %s back to %s: %s"
                        .formatted(settings.deadTopic(), settings.topic(), remedy);
        return leads(settings.deadTopic(), settings.topic(), new HashSet<>())
                .thenApply(found ->
                        found
                                ? Optional.of(LogFailure.of(LogError.INVALID_CONFIG, why))
                                : Optional.empty());
    }

    private CompletableFuture<Boolean> leads(String from, String to, Set<String> visited) {
        if (to.equals(from) || !visited.add(to)) {
            return CompletableFuture.completedFuture(to.equals(from));
        }
        return sourceOf(to)
                .thenCompose(source ->
                        source.isPresent()
                                ? leads(from, source.get(), visited)
                                : CompletableFuture.completedFuture(false));
    }

    /** Finds the topic of the queue with this dead topic. */
    private CompletableFuture<Optional<String>> sourceOf(String deadTopic) {
        return coordinators
                .apply(QueueRequest.newBuilder().setUseOfDeadTopic(deadTopic).build())
                .thenApply(answers ->
                        answers.stream()
                                .flatMap(Optional::stream)
                                .filter(QueueResponse::getIsUsed)
                                .map(QueueResponse::getTopicOfUser)
                                .findFirst());
    }
}
