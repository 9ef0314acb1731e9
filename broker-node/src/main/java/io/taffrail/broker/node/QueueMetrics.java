// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.taffrail.api.v1.QueueDescription;
import io.taffrail.broker.queues.service.QueueReports;
import io.taffrail.broker.queues.service.QueueReports.Report;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Metrics of the work queues that this broker coordinates. A figure that is unknown is left out.
 * Their number is bounded.
 */
final class QueueMetrics implements MultiCollector {
    private static final int LISTED = 1_000;

    private final QueueReports reports;

    QueueMetrics(QueueReports reports) {
        this.reports = reports;
    }

    @Override
    public MetricSnapshots collect() {
        List<Report> all = reports.all();
        List<Report> listed = all.subList(0, Math.min(all.size(), LISTED));
        List<QueueDescription> queues = listed.stream().map(Report::queue).toList();
        return new MetricSnapshots(
                single(
                        "taffrail_queues",
                        "Work queues coordinated by this broker. The first %d by name have metrics of their own"
                                .formatted(LISTED),
                        all.size()),
                single(
                        "taffrail_queue_memory_bytes",
                        "Estimated memory of work queues",
                        reports.usedBytes()),
                single(
                        "taffrail_queue_memory_limit_bytes",
                        "Value of queues.max.bytes",
                        reports.limitBytes()),
                total(
                        "taffrail_queue_deliveries",
                        "Tasks that this broker's coordinators have sent to workers",
                        reports.deliveredTasks()),
                total(
                        "taffrail_queue_reserved_deliveries",
                        "Tasks that were sent without waiting for a write of their queue, because they were reserved for a worker",
                        reports.reservedTasks()),
                gauge(
                        "taffrail_queue_tasks",
                        "Unfinished records of the queue: unread, waiting, delayed, held or dying",
                        queues.stream().flatMap(QueueMetrics::tasks)),
                gauge(
                        "taffrail_queue_workers",
                        "Workers of the queue",
                        points(queues, queue -> true, QueueDescription::getWorkerCount)),
                gauge(
                        "taffrail_queue_oldest_age_seconds",
                        "Age of the queue's oldest unfinished record",
                        points(
                                queues,
                                QueueDescription::hasOldestAgeMs,
                                queue -> queue.getOldestAgeMs() / 1000.0)),
                gauge(
                        "taffrail_queue_retention_used_ratio",
                        "Age of the queue's oldest unfinished record, as a part of its topic's retention.ms",
                        listed.stream().flatMap(QueueMetrics::retentionUsed)),
                gauge(
                        "taffrail_queue_oldest_due_age_seconds",
                        "Longest time for which an unfinished record of the queue has been due",
                        points(
                                queues,
                                QueueDescription::hasOldestDueAgeMs,
                                queue -> queue.getOldestDueAgeMs() / 1000.0)),
                gauge(
                        "taffrail_queue_dead_letters",
                        "Dead letters of the queue that no redrive has covered",
                        points(
                                queues,
                                QueueDescription::hasDeadLetterCount,
                                queue -> (double) queue.getDeadLetterCount())),
                gauge(
                        "taffrail_queue_held_up",
                        "1 if records or dead letters of the queue wait for a limit or a fault, else 0",
                        points(
                                queues,
                                queue -> true,
                                queue -> queue.getProblem().isEmpty() ? 0 : 1)),
                gauge(
                        "taffrail_queue_paused",
                        "1 if an operator has paused the queue, else 0",
                        points(queues, queue -> true, queue -> queue.getPaused() ? 1 : 0)),
                gauge(
                        "taffrail_queue_rate_limit",
                        "Limit for the tasks that the queue delivers in a second, if it has one",
                        points(
                                queues,
                                queue -> queue.getRatePerSecond() > 0,
                                QueueDescription::getRatePerSecond)),
                counter(
                        "taffrail_queue_cancelled",
                        "Jobs that were cancelled since the queue was created",
                        queues,
                        QueueDescription::getCancelledTotal),
                counter(
                        "taffrail_queue_dead",
                        "Dead letters since the queue was created",
                        queues,
                        QueueDescription::getDeadTotal),
                counter(
                        "taffrail_queue_dead_letters_expired",
                        "Dead letters that were deleted before a redrive",
                        queues,
                        QueueDescription::getDeadLettersExpiredTotal),
                counter(
                        "taffrail_queue_expired",
                        "Offsets that were deleted before the queue had finished them",
                        queues,
                        QueueDescription::getExpiredTotal));
    }

    private static Stream<GaugeDataPointSnapshot> tasks(QueueDescription queue) {
        Map<String, Long> counts =
                new TreeMap<>(
                        Map.of(
                                "waiting",
                                (long) queue.getWaitingCount(),
                                "delayed",
                                (long) queue.getDelayedCount(),
                                "held",
                                (long) queue.getHeldCount(),
                                "dying",
                                (long) queue.getDyingCount()));
        if (queue.hasUnreadCount()) {
            counts.put("unread", queue.getUnreadCount());
        }
        return counts.entrySet().stream()
                .map(count ->
                        new GaugeDataPointSnapshot(
                                count.getValue().doubleValue(),
                                labels(queue).add("state", count.getKey()),
                                null));
    }

    private static Stream<GaugeDataPointSnapshot> retentionUsed(Report report) {
        return points(
                List.of(report.queue()),
                queue -> report.retentionUsed().isPresent(),
                queue -> report.retentionUsed().getAsDouble());
    }

    private static Stream<GaugeDataPointSnapshot> points(
            List<QueueDescription> queues,
            Predicate<QueueDescription> isKnown,
            ToDoubleFunction<QueueDescription> value) {
        return queues.stream()
                .filter(isKnown)
                .map(queue ->
                        new GaugeDataPointSnapshot(
                                value.applyAsDouble(queue), labels(queue), null));
    }

    private static Labels labels(QueueDescription queue) {
        return Labels.of("queue", queue.getQueue());
    }

    private static MetricSnapshot single(String name, String help, long value) {
        return gauge(
                name,
                help,
                Stream.of(new GaugeDataPointSnapshot((double) value, Labels.EMPTY, null)));
    }

    private static MetricSnapshot total(String name, String help, long value) {
        return new CounterSnapshot(
                new MetricMetadata(name, help),
                List.of(new CounterDataPointSnapshot((double) value, Labels.EMPTY, null, 0)));
    }

    private static MetricSnapshot gauge(
            String name, String help, Stream<GaugeDataPointSnapshot> points) {
        return new GaugeSnapshot(new MetricMetadata(name, help), points.toList());
    }

    private static MetricSnapshot counter(
            String name,
            String help,
            List<QueueDescription> queues,
            ToLongFunction<QueueDescription> value) {
        return new CounterSnapshot(
                new MetricMetadata(name, help),
                queues.stream()
                        .map(queue ->
                                new CounterDataPointSnapshot(
                                        (double) value.applyAsLong(queue), labels(queue), null, 0))
                        .toList());
    }
}
