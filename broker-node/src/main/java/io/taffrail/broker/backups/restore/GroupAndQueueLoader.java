// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.grpc.Status;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.BackupPiece;
import io.taffrail.api.internal.v1.BackupServiceGrpc;
import io.taffrail.api.internal.v1.RestoreReadersRequest;
import io.taffrail.api.internal.v1.RestoreReadersResponse;
import io.taffrail.broker.backups.store.BackupAccess;
import io.taffrail.broker.backups.take.BackupEnvironment;
import io.taffrail.broker.coordinator.GroupCoordinators;
import io.taffrail.broker.coordinator.RestoredGroupsAndQueues;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.bucket.ParallelStoreRequests;
import io.taffrail.tier.store.RetryingStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the consumer groups and work queues of a deleted topic from a recovery point, and hands
 * them to their coordinators (B22). Each coordinator's broker reads the object store itself, so
 * that no message limits the size of a queue. Thread-safe.
 */
public final class GroupAndQueueLoader implements BackupAccess.GroupsAndQueues {
    private static final Duration AT_MOST = Duration.ofMinutes(10);

    private final BackupEnvironment environment;
    private final GroupCoordinators coordinators;
    private final RequestForwarder forwarding;

    public GroupAndQueueLoader(
            BackupEnvironment environment,
            GroupCoordinators coordinators,
            RequestForwarder forwarding) {
        this.environment = environment;
        this.coordinators = coordinators;
        this.forwarding = forwarding;
    }

    @Override
    public Found find(RestoreReadersRequest request) throws IOException {
        RestoredGroupsAndQueues readers = read(request);
        return new Found(readers.groupIds(), readers.queueNames());
    }

    private RestoredGroupsAndQueues read(RestoreReadersRequest request) throws IOException {
        BackupStore store =
                new BackupStore(
                        RetryingStore.withBackoff(environment.store().store()),
                        environment.store().maxIndexBytes());
        UUID clusterId = BackupTranslator.toModel(request.getPoint()).clusterId();
        Iterator<BackupPiece> pieces = request.getLog().getPiecesList().iterator();
        return coordinators.readersIn(
                new TopicPartition(
                        TopicEntry.GROUPS,
                        TopicIdTranslator.toModel(request.getGroupsTopicId()),
                        request.getPartition()),
                () ->
                        pieces.hasNext()
                                ? Optional.of(store.entries(clusterId, pieces.next()))
                                : Optional.empty(),
                TopicIdTranslator.toModel(request.getFormerTopicId()));
    }

    @Override
    public CompletableFuture<RestoreReadersResponse> restore(RestoreReadersRequest request) {
        MetadataImage image = environment.image();
        BrokerEntry leader =
                image.topic(TopicEntry.GROUPS)
                        .flatMap(groups -> groups.partition(request.getPartition()))
                        .filter(partition -> partition.leader().isPresent())
                        .flatMap(partition -> image.broker(partition.leader().getAsInt()))
                        .filter(broker -> broker.apiAddress().isPresent())
                        .orElseThrow(() ->
                                Status.FAILED_PRECONDITION
                                        .withDescription(
                                                "%s-%d has no leader"
                                                        .formatted(
                                                                TopicEntry.GROUPS,
                                                                request.getPartition()))
                                        .asRuntimeException());
        return leader.brokerId() == environment.node().brokerId()
                ? answer(request)
                : forwarding.callBroker(
                        BackupServiceGrpc.getRestoreReadersMethod(),
                        request,
                        AT_MOST,
                        leader.apiAddress().orElseThrow());
    }

    public CompletableFuture<RestoreReadersResponse> answer(RestoreReadersRequest request) {
        return ParallelStoreRequests.call(request, this::read, environment.node().downloaders())
                .thenCompose(readers ->
                        coordinators.restore(
                                request.getPartition(),
                                readers,
                                request.getTopic(),
                                TopicIdTranslator.toModel(request.getTopicId()),
                                request.getEarlier()))
                .thenApply(taken ->
                        RestoreReadersResponse.newBuilder().addAllTakenNames(taken).build());
    }
}
