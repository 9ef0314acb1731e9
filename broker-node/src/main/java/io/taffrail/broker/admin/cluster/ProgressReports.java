// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import com.google.common.util.concurrent.ListenableFuture;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.DescribeProgressRequest;
import io.taffrail.api.internal.v1.DescribeProgressResponse;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.internal.v1.ProgressServiceGrpc;
import io.taffrail.api.internal.v1.ProgressTarget;
import io.taffrail.broker.records.forward.ItemsByLeader;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.peer.GrpcFutures;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the leaders of partitions for their offsets, sizes and follower lag, as the client of
 * ProgressService. It asks all leaders at the same time. The reports lack the partitions of leaders
 * that do not answer within a second.
 */
public final class ProgressReports {
    private static final Logger log = LoggerFactory.getLogger(ProgressReports.class);
    private static final Duration AT_MOST = Duration.ofSeconds(1);
    private static final int PARTITIONS_AT_ONCE = 5_000;

    private final int nodeId;
    private final ClusterView view;
    private final ProgressMethod here;
    private final PeerChannels peers;

    /**
     * Creates the client.
     *
     * @param here source for the partitions that this broker leads
     */
    public ProgressReports(int nodeId, ClusterView view, ProgressMethod here, PeerChannels peers) {
        this.nodeId = nodeId;
        this.view = view;
        this.here = here;
        this.peers = peers;
    }

    /** Reports of the leaders that answered. */
    public static final class Reports {
        private record Key(TopicId topicId, int partition) {}

        private final Map<Key, PartitionProgress> reports = new HashMap<>();

        private void add(PartitionProgress progress) {
            Key key =
                    new Key(
                            TopicIdTranslator.toModel(progress.getTopicId()),
                            progress.getPartition());
            reports.put(key, progress);
        }

        /**
         * Returns the report on a partition, or empty if it has no leader or the leader did not
         * answer.
         */
        public Optional<PartitionProgress> of(PartitionEntry partition) {
            return Optional.ofNullable(
                    reports.get(new Key(partition.topicId(), partition.partition())));
        }
    }

    /** Requests the progress of these partitions. Never fails. */
    public CompletableFuture<Reports> of(Collection<PartitionEntry> partitions) {
        ItemsByLeader<ProgressTarget> targets = new ItemsByLeader<>(PARTITIONS_AT_ONCE);
        for (PartitionEntry partition : partitions) {
            if (partition.leader().isPresent()) {
                targets.add(partition.leader().getAsInt(), target(partition));
            }
        }
        return targets.askAtOnce(this::askLeader)
                .thenApply(all -> {
                    Reports reports = new Reports();
                    all.forEach(reports::add);
                    return reports;
                });
    }

    /** Completes with the reports of the leaders that answer in time, in no order. Never fails. */
    public CompletableFuture<List<PartitionProgress>> list(Collection<PartitionEntry> partitions) {
        return of(partitions).thenApply(found -> List.copyOf(found.reports.values()));
    }

    private static ProgressTarget target(PartitionEntry partition) {
        return ProgressTarget.newBuilder()
                .setTopicId(TopicIdTranslator.toProto(partition.topicId()))
                .setPartition(partition.partition())
                .build();
    }

    private CompletableFuture<List<PartitionProgress>> askLeader(
            int leader, List<ProgressTarget> targets) {
        DescribeProgressRequest request =
                DescribeProgressRequest.newBuilder().addAllPartitions(targets).build();
        Optional<HostPort> address = view.image().broker(leader).flatMap(BrokerEntry::apiAddress);
        CompletableFuture<DescribeProgressResponse> answer =
                leader == nodeId
                        ? here.describe(request)
                        : address.map(at -> ask(at, request))
                                .orElseGet(() ->
                                        CompletableFuture.completedFuture(
                                                DescribeProgressResponse.getDefaultInstance()));
        return answer.handle((response, thrown) -> {
            if (thrown != null) {
                log.debug("broker {} did not report the progress of the replicas", leader, thrown);
                return List.of();
            }
            return response.getPartitionsList();
        });
    }

    private CompletableFuture<DescribeProgressResponse> ask(
            HostPort address, DescribeProgressRequest request) {
        ListenableFuture<DescribeProgressResponse> call =
                ProgressServiceGrpc.newFutureStub(peers.channel(address, PeerChannels.Use.CONTROL))
                        .withDeadline(peers.deadlineAfter(AT_MOST))
                        .describeProgress(request);
        CompletableFuture<DescribeProgressResponse> answer = new CompletableFuture<>();
        GrpcFutures.whenDone(call, answer::complete, answer::completeExceptionally);
        return answer;
    }
}
