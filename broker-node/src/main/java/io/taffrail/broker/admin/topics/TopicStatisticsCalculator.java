// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.v1.TopicStatistics;
import io.taffrail.broker.admin.cluster.ProgressReports;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Computes the statistics of a topic, such as its size and its number of offsets, by adding up the
 * reports of its partitions' leaders.
 */
final class TopicStatisticsCalculator {
    private TopicStatisticsCalculator() {}

    static TopicStatistics of(TopicImage topic, ProgressReports.Reports reports) {
        List<PartitionProgress> all =
                topic.partitions().stream().flatMap(each -> reports.of(each).stream()).toList();
        TopicStatistics.Builder sums = TopicStatistics.newBuilder();
        all.stream()
                .filter(PartitionProgress::hasTier)
                .map(each -> each.getTier().getUploadLag())
                .max(
                        Comparator.comparingLong(
                                lag -> lag.getSeconds() * 1_000_000_000 + lag.getNanos()))
                .ifPresent(sums::setUploadLag);
        return sums.setRemoteBytes(sum(all, each -> each.getTier().getRemoteBytes()))
                .setReportedPartitionCount(all.size())
                .setUnderReplicatedPartitionCount(count(topic, PartitionEntry::isUnderReplicated))
                .setLeaderlessPartitionCount(count(topic, each -> each.leader().isEmpty()))
                .setSizeBytes(sum(all, PartitionProgress::getLogBytes))
                .setOffsetCount(sum(all, each -> each.getLogEndOffset() - each.getLogStartOffset()))
                .setAppendedRecords(sum(all, PartitionProgress::getLogEndOffset))
                .setReceivedBytes(sum(all, PartitionProgress::getReceivedBytes))
                .setServedBytes(sum(all, PartitionProgress::getServedBytes))
                // Also differs if another partition is missing than before.
                .setCounterEpoch(
                        sum(all, each -> (each.getLeaderEpoch() + 1L) * (each.getPartition() + 1)))
                .build();
    }

    private static int count(TopicImage topic, Predicate<PartitionEntry> test) {
        return (int) topic.partitions().stream().filter(test).count();
    }

    private static long sum(
            List<PartitionProgress> reports, ToLongFunction<PartitionProgress> figure) {
        return reports.stream().mapToLong(figure).sum();
    }
}
