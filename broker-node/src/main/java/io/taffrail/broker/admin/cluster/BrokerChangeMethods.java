// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.v1.BrokerSummary;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.ReplaceDiskRequest;
import io.taffrail.api.v1.ReplaceDiskResponse;
import io.taffrail.api.v1.UnregisterBrokerRequest;
import io.taffrail.api.v1.UnregisterBrokerResponse;
import io.taffrail.broker.admin.requests.BrokerDescriptions;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.ChangeResult;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Handles the AdminService methods that unregister a broker or replace its disk. It passes each
 * request to the active controller, which decides, and builds the response from the changes that
 * the controller made.
 */
public final class BrokerChangeMethods {
    private static final Duration AT_MOST = Duration.ofSeconds(30);
    private static final int MAX_REFS = 1_000;

    private final ClusterView view;
    private final ControllerRequests controller;

    public BrokerChangeMethods(ClusterView view, ControllerRequests controller) {
        this.view = view;
        this.controller = controller;
    }

    public CompletableFuture<UnregisterBrokerResponse> unregister(UnregisterBrokerRequest request) {
        return administer(AdministerRequest.newBuilder().setUnregisterBroker(request))
                .thenApply(result -> UnregisterBrokerResponse.getDefaultInstance());
    }

    public CompletableFuture<ReplaceDiskResponse> replaceDisk(ReplaceDiskRequest request) {
        return administer(AdministerRequest.newBuilder().setReplaceDisk(request))
                .thenApply(result -> replaced(request.getNodeId(), result));
    }

    private CompletableFuture<ChangeResult> administer(AdministerRequest.Builder request) {
        return controller
                .administer(request.build(), CallDeadline.remaining(AT_MOST))
                .thenApply(ChangeResult::of);
    }

    /**
     * Returns the response after a disk was replaced. With {@code validate_only} the image does not
     * contain the changes of {@code result}, so these take precedence over it.
     */
    private ReplaceDiskResponse replaced(int brokerId, ChangeResult result) {
        List<PartitionEntry> lost =
                partitions(result).stream()
                        .filter(partition -> isLost(partition, brokerId))
                        .toList();
        ReplaceDiskResponse.Builder response =
                ReplaceDiskResponse.newBuilder()
                        .setBroker(summary(view.image(), brokerId, result))
                        .setReplicaCount(lost.size());
        lost.stream()
                .filter(partition -> partition.isr().isEmpty() && partition.elr().isEmpty())
                .limit(MAX_REFS)
                .forEach(partition -> response.addLeaderlessPartitions(ref(partition)));
        return response.build();
    }

    private List<PartitionEntry> partitions(ChangeResult result) {
        Map<String, PartitionEntry> byName = new TreeMap<>();
        view.image().forEachPartition(each -> byName.put(key(each), each));
        result.partitions().forEach(each -> byName.put(key(each), each));
        return List.copyOf(byName.values());
    }

    private static String key(PartitionEntry partition) {
        return partition.topicId() + "-" + partition.partition();
    }

    private static boolean isLost(PartitionEntry partition, int brokerId) {
        return partition
                .replicaOn(brokerId)
                .filter(replica -> replica.fault() == ReplicaFault.LOST)
                .isPresent();
    }

    private PartitionRef ref(PartitionEntry partition) {
        return PartitionRef.newBuilder()
                .setTopic(
                        view.image()
                                .topic(partition.topicId())
                                .map(topic -> topic.topic().name())
                                .orElse(""))
                .setTopicId(partition.topicId().toString())
                .setPartition(partition.partition())
                .build();
    }

    static BrokerSummary summary(MetadataImage image, int brokerId, ChangeResult result) {
        return result.broker()
                .or(() -> image.broker(brokerId))
                .map(BrokerDescriptions::summary)
                .orElseThrow(() -> BrokerDescriptions.notRegistered(brokerId));
    }
}
