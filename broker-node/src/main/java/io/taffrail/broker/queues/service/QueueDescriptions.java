// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.v1.DescribeQueueResponse;
import io.taffrail.api.v1.QueueDescription;
import io.taffrail.api.v1.QueuePartition;
import io.taffrail.api.v1.QueueWorker;
import io.taffrail.broker.queues.decide.QueueStatistics;
import io.taffrail.broker.queues.decide.TaskQueueSettings;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.config.TopicDefaults;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.DoubleStream;

/**
 * Builds the description of a work queue, such as its backlog, the age of its oldest record and
 * what holds it up. It combines the coordinator's statistics with the offsets and times that the
 * partitions' leaders have reported.
 */
record QueueDescriptions(
        MetadataImage image, TopicDefaults defaults, SurveyAnswers answers, long nowMs) {
    DescribeQueueResponse of(String name, QueueStatistics figures) {
        TaskQueueSettings settings = figures.entry().settings();
        QueueDescription.Builder queue =
                QueueDescription.newBuilder()
                        .setQueue(name)
                        .setSettings(QueueRequestChecks.toProto(settings))
                        .setWorkerCount(figures.workers())
                        .setPaused(figures.entry().controls().paused())
                        .setRatePerSecond(figures.entry().controls().ratePerSecond())
                        .setCancelledTotal(figures.entry().cancelled())
                        .setWaitingCount(figures.waiting())
                        .setDelayedCount(figures.delayed())
                        .setHeldCount(figures.held())
                        .setDyingCount(figures.dying())
                        .setDeadTotal(figures.entry().dead())
                        .setExpiredTotal(figures.entry().expired())
                        .setDeadLettersExpiredTotal(figures.entry().deadExpired())
                        .setProblem(
                                problem(settings)
                                        .or(figures::obstacle)
                                        .or(() -> missingDeadTopic(settings.deadTopic()))
                                        .orElse(""));
        List<QueueStatistics.Partition> partitions =
                figures.partitions().stream()
                        .filter(each -> image.topic(each.id().topicId()).isPresent())
                        .sorted(Comparator.comparing(each -> each.cursor().limit().isPresent()))
                        .toList();
        total(partitions, answers::unread, Long::sum).ifPresent(queue::setUnreadCount);
        total(partitions, this::deadLetters, Long::sum).ifPresent(queue::setDeadLetterCount);
        queue.setUnreadCountExact(partitions.stream().allMatch(answers::isUnreadExact));
        queue.setDeadLetterCountExact(partitions.stream().allMatch(this::areDeadLettersExact));
        total(partitions, each -> answers.ageMs(each, each.unfinishedOffset(), nowMs), Math::max)
                .ifPresent(queue::setOldestAgeMs);
        total(
                        partitions,
                        each -> answers.dueAgeMs(each, figures.due().get(each.id()), nowMs),
                        Math::max)
                .ifPresent(queue::setOldestDueAgeMs);
        return DescribeQueueResponse.newBuilder()
                .setQueue(queue)
                .addAllPartitions(partitions.stream().map(this::of).toList())
                .addAllWorkers(figures.firstWorkers().stream().map(QueueDescriptions::of).toList())
                .build();
    }

    private static QueueWorker of(QueueStatistics.Load worker) {
        return QueueWorker.newBuilder()
                .setName(worker.name())
                .setHeldCount(worker.held())
                .setLostCount(worker.lost())
                .setMaxTasks(worker.places())
                .build();
    }

    QueueReports.Report report(QueueDescription queue, QueueStatistics figures) {
        return new QueueReports.Report(
                queue,
                figures.partitions().stream()
                        .filter(any -> queue.hasOldestAgeMs())
                        .flatMapToDouble(this::retentionUsed)
                        .max());
    }

    /**
     * Takes the retention of the partition's own topic, which for a redriven job is the dead topic.
     */
    private DoubleStream retentionUsed(QueueStatistics.Partition partition) {
        long ageMs = answers.ageMs(partition, partition.unfinishedOffset(), nowMs).orElse(0L);
        return image.topic(partition.id().topicId()).stream()
                .flatMapToLong(topic -> QueueTopics.retentionMs(topic, defaults).stream())
                .mapToDouble(retentionMs -> (double) ageMs / Math.max(1, retentionMs));
    }

    /** Combines a figure of all partitions. Returns empty if it is unknown for one. */
    private static Optional<Long> total(
            List<QueueStatistics.Partition> partitions,
            Function<QueueStatistics.Partition, Optional<Long>> figure,
            BinaryOperator<Long> combine) {
        Optional<Long> total = Optional.of(0L);
        for (QueueStatistics.Partition partition : partitions) {
            total =
                    total.flatMap(before ->
                            figure.apply(partition).map(value -> combine.apply(before, value)));
        }
        return total;
    }

    private Optional<Long> deadLetters(QueueStatistics.Partition partition) {
        if (partition.cursor().limit().isEmpty()) {
            return Optional.of(0L);
        }
        return answers.end(partition).map(partition::deadLettersBelow);
    }

    private boolean areDeadLettersExact(QueueStatistics.Partition partition) {
        return partition.cursor().limit().isEmpty()
                || answers.end(partition)
                        .filter(end ->
                                partition.census().covers(partition.cursor().redriveOffset(), end))
                        .isPresent();
    }

    private QueuePartition of(QueueStatistics.Partition partition) {
        QueuePartition.Builder described =
                QueuePartition.newBuilder()
                        .setTopic(
                                image.topic(partition.id().topicId()).orElseThrow().topic().name())
                        .setPartition(partition.id().partition())
                        .setUnfinishedOffset(partition.unfinishedOffset())
                        .setNextOffset(partition.cursor().position().offset())
                        .setOpenCount(partition.open());
        answers.end(partition).ifPresent(described::setEndOffset);
        partition
                .cursor()
                .limit()
                .ifPresent(limit -> described.setRedriveOffset(partition.cursor().redriveOffset()));
        return described.build();
    }

    /** Returns what has happened to the two topics since the queue was created. */
    private Optional<String> problem(TaskQueueSettings settings) {
        if (image.topic(settings.topic()).isEmpty()) {
            return Optional.of(
                    "its topic %s does not exist: bring it back with 'taffrail cluster restore --topic', create it, or delete the queue"
                            .formatted(settings.topic()));
        }
        return hazard(settings.topic()).or(() -> hazard(settings.deadTopic()));
    }

    private Optional<String> missingDeadTopic(String name) {
        String why = "its dead topic %s does not exist: create it, or run 'taffrail queue alter'";
        return image.topic(name).isPresent() ? Optional.empty() : Optional.of(why.formatted(name));
    }

    private Optional<String> hazard(String name) {
        return image.topic(name).flatMap(topic -> QueueTopics.hazard(topic, defaults));
    }
}
