// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.grpc.Status;
import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.RestoreReadersRequest;
import io.taffrail.api.internal.v1.RestoreReadersResponse;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.api.v1.RestoreClusterResponse;
import io.taffrail.broker.backups.store.BackupAccess;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.Futures;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.tier.backup.RecoveryPointVerifier;
import io.taffrail.tier.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Brings back the consumer groups and work queues of a deleted topic, as one part of its undelete
 * (B22). It finds them in the recovery point and has their coordinators store them, before the
 * topic is created. Each step begins when the one before it has ended. Refusals are thrown as
 * exceptions for the client.
 */
final class GroupAndQueueRestore {
    private static final Duration COMMAND_AT_MOST = Duration.ofSeconds(60);

    private final BackupAccess.GroupsAndQueues readers;
    private final RecoveryPointRestorePlan plan;
    private final boolean isChosenByTime;
    private final RestoreClusterResponse.Builder response;

    /** Partitions of {@code __groups} that have readers of the topic. */
    private final List<RestoreReadersRequest> parts = new ArrayList<>();

    /**
     * @param response gets the groups, the queues, and what is left out
     */
    GroupAndQueueRestore(
            BackupAccess.GroupsAndQueues readers,
            RecoveryPointRestorePlan plan,
            boolean isChosenByTime,
            RestoreClusterResponse.Builder response) {
        this.isChosenByTime = isChosenByTime;
        this.readers = readers;
        this.plan = plan;
        this.response = response;
    }

    /** Finds the readers in the point, one partition at a time, and changes nothing. Blocks. */
    GroupAndQueueRestore find(boolean acceptsLoss) throws IOException {
        SortedSet<String> queues = new TreeSet<>();
        for (RestoreReadersRequest part : requests()) {
            try {
                BackupAccess.GroupsAndQueues.Found found = readers.find(part);
                if (!found.groups().isEmpty() || !found.queues().isEmpty()) {
                    parts.add(part);
                    response.setGroupCount(response.getGroupCount() + found.groups().size());
                    queues.addAll(found.queues());
                }
            } catch (StoreException e) {
                if (!e.isOfObject()) {
                    throw e;
                }
                giveUp(part, e, acceptsLoss);
            }
        }
        response.addAllQueues(queues);
        return this;
    }

    private List<RestoreReadersRequest> requests() {
        BackupTopic topic = plan.topics().get(0);
        RestoreReadersRequest common =
                RestoreReadersRequest.newBuilder()
                        .setPoint(plan.index().getName())
                        .setTopic(topic.getName())
                        .setEarlier(isChosenByTime || !topic.getSealed())
                        .setFormerTopicId(topic.getTopicId())
                        .setTopicId(plan.created().get(0).getTopicId())
                        .build();
        return RecoveryPointVerifier.Part.of(
                        plan.index().getTopicsList().stream()
                                .filter(each -> each.getName().equals(TopicEntry.GROUPS))
                                .toList())
                .stream()
                .map(part ->
                        common.toBuilder()
                                .setGroupsTopicId(part.topic().getTopicId())
                                .setPartition(part.number())
                                .setLog(part.stored().getLog())
                                .build())
                .toList();
    }

    private void giveUp(RestoreReadersRequest part, StoreException why, boolean acceptsLoss) {
        String loss =
                "the groups and queues of %s-%d: %s"
                        .formatted(TopicEntry.GROUPS, part.getPartition(), why.getMessage());
        if (!acceptsLoss) {
            throw ObjectStoreCheck.refusal(
                    "the point of %s lacks objects. Put them back, take an older point with --at, or give --accept-loss. It lacks %s"
                            .formatted(plan.point().time(), loss));
        }
        response.addLosses(loss + ". Those that have read the topic will read it from its start");
    }

    /** Returns whether the topic may be created only while the metadata awaits it. */
    boolean hasReaders() {
        return !parts.isEmpty();
    }

    /** Announces the topic's new id, and completes when all coordinators have their readers. */
    CompletableFuture<?> run(ControllerRequests controller, boolean acceptsLoss) {
        BackupCommand.Builder await =
                BackupCommand.newBuilder().setAwaitTopic(parts.get(0).getTopicId());
        CompletableFuture<?> last =
                controller.administer(
                        ObjectStoreCheck.request(TierCommand.newBuilder().setBackup(await), false),
                        COMMAND_AT_MOST);
        for (RestoreReadersRequest part : parts) {
            last =
                    last.thenCompose(earlier -> readers.restore(part))
                            .thenAccept(answer -> requireNames(answer, acceptsLoss));
        }
        return last.exceptionally(thrown -> {
            throw ObjectStoreCheck.refusal(
                    "the topic is not restored, because its groups and queues cannot be: "
                            + Objects.requireNonNullElse(
                                    Status.fromThrowable(thrown).getDescription(),
                                    Futures.causeOf(thrown).getMessage()));
        });
    }

    private void requireNames(RestoreReadersResponse answer, boolean acceptsLoss) {
        if (answer.getTakenNamesCount() == 0) {
            return;
        }
        String loss =
                "another group or queue now has the name of "
                        + ClusterRestorePreview.named(answer.getTakenNamesList());
        if (!acceptsLoss) {
            throw ObjectStoreCheck.refusal(loss + ". Delete it, or give --accept-loss");
        }
        response.addLosses(loss + ", whose state is not restored");
    }
}
