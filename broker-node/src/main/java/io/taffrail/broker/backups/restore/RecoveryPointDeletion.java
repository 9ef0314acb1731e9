// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.api.BackupTranslator;
import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.api.v1.DeleteRecoveryPointsRequest;
import io.taffrail.api.v1.DeleteRecoveryPointsResponse;
import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles AdminService.DeleteRecoveryPoints, which deletes recovery points before they expire. It
 * refuses while a restore is in progress, because the restore needs its point. Thread-safe.
 */
public record RecoveryPointDeletion(ClusterView view, ControllerRequests controller) {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryPointDeletion.class);
    private static final Duration AT_MOST = Duration.ofSeconds(60);

    public CompletableFuture<DeleteRecoveryPointsResponse> delete(
            DeleteRecoveryPointsRequest request) {
        if (!request.getAll() && !request.hasBefore()) {
            throw InvalidArgument.of("before", "must be set, unless all is true");
        }
        NoMetadataError.refuse(view.image());
        ObjectStoreCheck.refuseInRehearsal(view.image());
        BackupMetadata backups = view.image().tiers().backups();
        if (backups.isCreating() || !backups.unfilled().isEmpty()) {
            throw ObjectStoreCheck.refusal(
                    "a restore is in progress, and needs its recovery point");
        }
        List<Kept> all = List.copyOf(backups.points().values());
        List<Kept> chosen =
                request.getAll()
                        ? all
                        : all.subList(
                                0,
                                countBefore(
                                        all.stream().map(kept -> kept.point().seconds()).toList(),
                                        request.getBefore().getSeconds()));
        boolean releasesOrigin =
                backups.keepsOrigin() && (request.getAll() || hasFollowerOfOrigin(chosen, backups));
        DeleteRecoveryPointsResponse response = describe(chosen, releasesOrigin, backups);
        if (request.getValidateOnly()) {
            return CompletableFuture.completedFuture(response);
        }
        List<BackupCommand.Builder> commands = new ArrayList<>();
        if (request.getAll() && backups.isActive()) {
            commands.add(BackupCommand.newBuilder().setEndAfter(backups.attempt().number()));
        } else if (!chosen.isEmpty()) {
            commands.add(
                    BackupCommand.newBuilder()
                            .setExpireBelow(all.get(chosen.size()).point().number()));
        }
        if (releasesOrigin) {
            commands.add(BackupCommand.newBuilder().setReleaseOrigin(true));
        }
        return CompletableFuture.allOf(
                        commands.stream().map(this::send).toArray(CompletableFuture<?>[]::new))
                .thenApply(sent -> {
                    requireGone(chosen, releasesOrigin);
                    LOG.info("deleted {} recovery points on request", response.getPointsCount());
                    return response;
                });
    }

    /**
     * Returns how many points are older than a time, without the newest. A point whose time is
     * after that of the newest had a wrong clock, and counts if a later one is old enough.
     */
    static int countBefore(List<Long> seconds, long beforeSeconds) {
        int count = 0;
        for (int i = 0; i < seconds.size() - 1; i++) {
            if (seconds.get(i) < beforeSeconds) {
                count = i + 1;
            } else if (seconds.get(i) <= seconds.getLast()) {
                break;
            }
        }
        return count;
    }

    /** Returns whether one of these points is later than all of the cluster that was taken over. */
    private static boolean hasFollowerOfOrigin(List<Kept> chosen, BackupMetadata backups) {
        long createdMs = backups.origin().orElseThrow().createdMs().orElseThrow();
        return chosen.stream().anyMatch(kept -> kept.beganMs() >= createdMs);
    }

    private DeleteRecoveryPointsResponse describe(
            List<Kept> chosen, boolean releasesOrigin, BackupMetadata backups) {
        DeleteRecoveryPointsResponse.Builder response = DeleteRecoveryPointsResponse.newBuilder();
        if (releasesOrigin) {
            response.setTakenOverClusterId(
                    backups.origin().orElseThrow().point().clusterId().toString());
        }
        List<BackupPoint> points = chosen.stream().map(Kept::point).toList();
        return response.addAllPoints(points.stream().map(BackupTranslator::describe).toList())
                .addAllLeftClusterIds(
                        points.stream()
                                .map(point -> point.clusterId().toString())
                                .filter(id -> !id.equals(view.clusterId()))
                                .distinct()
                                .toList())
                .build();
    }

    private CompletableFuture<?> send(BackupCommand.Builder command) {
        return controller.administer(
                ObjectStoreCheck.request(TierCommand.newBuilder().setBackup(command), false),
                AT_MOST);
    }

    /** The controllers ignore the commands if an attempt or a restore has begun meanwhile. */
    private void requireGone(List<Kept> chosen, boolean releasesOrigin) {
        BackupMetadata now = view.image().tiers().backups();
        if ((releasesOrigin && now.keepsOrigin())
                || chosen.stream()
                        .anyMatch(kept -> now.points().containsKey(kept.point().number()))) {
            throw ObjectStoreCheck.refusal(
                    "a backup or a restore has just begun, so points are left: try again");
        }
    }
}
