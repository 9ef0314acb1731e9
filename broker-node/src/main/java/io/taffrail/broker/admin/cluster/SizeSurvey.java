// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.grpc.Context;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.DiskSpace;
import io.taffrail.api.internal.v1.MeasureDrainsRequest;
import io.taffrail.api.internal.v1.MeasureDrainsResponse;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.internal.v1.TopicSizes;
import io.taffrail.api.v1.DescribeBrokerRequest;
import io.taffrail.api.v1.DirectoryDescription;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * Collector of the sizes of partitions and the space on disks, which the controllers need for a
 * plan or a decommissioning and do not know. Thread-safe.
 */
public final class SizeSurvey {
    private static final long UNKNOWN = -1;
    private static final Duration METADATA_AT_MOST = Duration.ofSeconds(1);

    private final ClusterView view;
    private final ProgressReports progress;
    private final ClusterQueries cluster;
    private final Executor executor;

    public SizeSurvey(
            ClusterView view, ProgressReports progress, ClusterQueries cluster, Executor executor) {
        this.view = view;
        this.progress = progress;
        this.cluster = cluster;
        this.executor = executor;
    }

    /**
     * Returns a request with the figures. Asks twice if some are missing, because a first call also
     * has to connect.
     */
    public CompletableFuture<PlanAssignmentsRequest.Builder> measure(MetadataImage image) {
        Executor inCall = Context.current().fixedContextExecutor(executor);
        return ask(image, any -> true, inCall)
                .thenComposeAsync(
                        first ->
                                isComplete(first, image)
                                        ? CompletableFuture.completedFuture(first)
                                        : ask(image, any -> true, inCall),
                        inCall);
    }

    /** Implements SizeService.MeasureDrains. */
    public CompletableFuture<MeasureDrainsResponse> measureDrains(MeasureDrainsRequest request) {
        Executor inCall = Context.current().fixedContextExecutor(executor);
        MetadataVersion version = MetadataTranslator.toModel(request.getVersion());
        return view.await(version, METADATA_AT_MOST)
                .thenComposeAsync(
                        image ->
                                image.version().isAtLeast(version)
                                        ? ask(
                                                image,
                                                each -> each.moving() || hasToMove(each, image),
                                                inCall)
                                        : CompletableFuture.completedFuture(
                                                PlanAssignmentsRequest.newBuilder()),
                        inCall)
                .thenApply(figures ->
                        MeasureDrainsResponse.newBuilder()
                                .addAllSizes(
                                        figures.getSizesList().stream()
                                                .filter(SizeSurvey::hasFigures)
                                                .toList())
                                .addAllDisks(figures.getDisksList())
                                .build());
    }

    private static boolean hasToMove(PartitionEntry partition, MetadataImage image) {
        return partition.target().stream()
                .flatMap(id -> image.broker(id).stream())
                .anyMatch(BrokerEntry::decommissioning);
    }

    private static boolean hasFigures(TopicSizes topic) {
        return topic.getLogBytesList().stream().anyMatch(bytes -> bytes != UNKNOWN);
    }

    private static boolean isComplete(PlanAssignmentsRequest.Builder figures, MetadataImage image) {
        return figures.getDisksCount()
                        == image.brokers().stream().filter(BrokerEntry::active).count()
                && figures.getSizesList().stream()
                        .noneMatch(topic -> topic.getLogBytesList().contains(UNKNOWN));
    }

    private CompletableFuture<PlanAssignmentsRequest.Builder> ask(
            MetadataImage image, Predicate<PartitionEntry> wanted, Executor inCall) {
        List<PartitionEntry> partitions = new ArrayList<>();
        image.forEachPartition(partitions::add);
        partitions.removeIf(wanted.negate());
        var disks = image.brokers().stream().filter(BrokerEntry::active).map(this::disk).toList();
        return progress.of(partitions)
                .thenCombineAsync(
                        CompletableFuture.allOf(disks.toArray(CompletableFuture<?>[]::new)),
                        (reports, all) -> {
                            PlanAssignmentsRequest.Builder figures =
                                    PlanAssignmentsRequest.newBuilder();
                            for (TopicId topicId : image.topicIdsByName().values()) {
                                figures.addSizes(
                                        sizes(image.topic(topicId).orElseThrow(), reports));
                            }
                            disks.forEach(disk -> disk.join().ifPresent(figures::addDisks));
                            addIncoming(figures, partitions, reports);
                            return figures;
                        },
                        inCall);
    }

    private static void addIncoming(
            PlanAssignmentsRequest.Builder figures,
            List<PartitionEntry> partitions,
            ProgressReports.Reports reports) {
        Map<Integer, Long> incoming = new HashMap<>();
        for (PartitionEntry partition : partitions) {
            for (int id : partition.adding()) {
                reports.of(partition)
                        .ifPresent(report ->
                                incoming.merge(
                                        id,
                                        ReassignmentCopyProgress.lackingBytes(report, id),
                                        Long::sum));
            }
        }
        for (DiskSpace.Builder disk : figures.getDisksBuilderList()) {
            disk.setIncomingBytes(incoming.getOrDefault(disk.getBrokerId(), 0L));
        }
    }

    private static TopicSizes sizes(TopicImage topic, ProgressReports.Reports reports) {
        TopicSizes.Builder sizes =
                TopicSizes.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(topic.topic().topicId()));
        for (PartitionEntry partition : topic.partitions()) {
            sizes.addLogBytes(
                    reports.of(partition).map(PartitionProgress::getLogBytes).orElse(UNKNOWN));
        }
        return sizes.build();
    }

    private CompletableFuture<Optional<DiskSpace>> disk(BrokerEntry broker) {
        return cluster.broker(
                        DescribeBrokerRequest.newBuilder().setBrokerId(broker.brokerId()).build())
                .thenApply(answer ->
                        answer.getBroker().getDirectoriesList().stream()
                                .filter(directory -> directory.getTotalBytes() > 0)
                                .findFirst()
                                .map(directory -> space(broker, directory)));
    }

    private static DiskSpace space(BrokerEntry broker, DirectoryDescription directory) {
        return DiskSpace.newBuilder()
                .setBrokerId(broker.brokerId())
                .setTotalBytes(directory.getTotalBytes())
                .setUsableBytes(directory.getFreeBytes() - directory.getReserveBytes())
                .build();
    }
}
