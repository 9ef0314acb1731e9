// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.broker.admin.cluster.ProgressReports;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a topic is empty before it gets more partitions. With more partitions most keys move,
 * so their new records could overtake the old ones. Only the leaders know whether a topic has
 * records, so the controllers cannot make this check. Thread-safe.
 */
public final class KeyReorderingCheck {
    /** The leaders of a topic that has just been created may need a moment to open their logs. */
    private static final int ATTEMPTS = 12;

    private static final Duration PAUSE = Duration.ofMillis(250);

    private final ClusterView view;
    private final ProgressReports progress;
    private final ScheduledExecutorService executor;

    public KeyReorderingCheck(
            ClusterView view, ProgressReports progress, ScheduledExecutorService executor) {
        this.view = view;
        this.progress = progress;
        this.executor = executor;
    }

    /**
     * Fails unless all leaders report an empty log.
     *
     * @param partitions number of partitions that the topic has at the active controller
     */
    CompletableFuture<Void> requireEmpty(String name, TopicId topicId, int partitions) {
        return ask(name, topicId, partitions, ATTEMPTS);
    }

    private CompletableFuture<Void> ask(
            String name, TopicId topicId, int partitions, int attempts) {
        List<PartitionEntry> known =
                view.image()
                        .topic(topicId)
                        .<List<PartitionEntry>>map(TopicImage::partitions)
                        .orElse(List.of());
        return progress.of(known)
                .thenCompose(reports -> {
                    List<PartitionProgress> logs =
                            known.stream().flatMap(each -> reports.of(each).stream()).toList();
                    if (logs.stream()
                            .anyMatch(log -> log.getLogStartOffset() < log.getLogEndOffset())) {
                        return refusal(name, "has records");
                    }
                    if (logs.size() >= Math.max(partitions, known.size())) {
                        return CompletableFuture.completedFuture(null);
                    }
                    return attempts > 1
                            ? pause().thenCompose(
                                            over -> ask(name, topicId, partitions, attempts - 1))
                            : refusal(
                                    name,
                                    "may have records, because not all of its leaders answer");
                });
    }

    private CompletableFuture<Void> pause() {
        CompletableFuture<Void> over = new CompletableFuture<>();
        var _ =
                executor.schedule(
                        () -> over.complete(null), PAUSE.toMillis(), TimeUnit.MILLISECONDS);
        return over;
    }

    private static CompletableFuture<Void> refusal(String name, String state) {
        String message =
                "topic '%s' %s. With more partitions most keys move: their new records can overtake the old ones, and compaction never removes those. Copy the records to a new topic, or allow reordering"
                        .formatted(name, state);
        return CompletableFuture.failedFuture(
                StatusTranslator.toException(
                        LogFailure.of(LogError.INVALID_CONFIG, message)
                                .inField("allow_reordering")));
    }
}
