// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.BackupLeadership;
import io.taffrail.api.internal.v1.BackupLog;
import io.taffrail.api.internal.v1.BackupPointName;
import io.taffrail.api.internal.v1.CopyRequest;
import io.taffrail.api.internal.v1.CopyResponse;
import io.taffrail.api.internal.v1.HoldRequest;
import io.taffrail.api.internal.v1.HoldResponse;
import io.taffrail.api.internal.v1.PrepareRequest;
import io.taffrail.api.internal.v1.PrepareResponse;
import io.taffrail.api.internal.v1.PreparedLog;
import io.taffrail.api.internal.v1.ReleaseRequest;
import io.taffrail.api.internal.v1.ReleaseResponse;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.replication.api.CommitHold;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.logstore.LogPin;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Does one broker's part of taking a recovery point: it prepares the logs that it leads, holds
 * their high watermarks, releases them, and copies the logs. It works for one attempt at a time,
 * the latest. Thread-safe. No method blocks, and each fails with an {@link BackupFailedException}.
 */
public final class BackupMethods {
    private static final Duration METADATA_WITHIN = Duration.ofSeconds(3);
    private static final Duration ANSWER_AFTER = Duration.ofSeconds(2);

    /** Time without a call after which an attempt is given up, so that compaction goes on. */
    private static final Duration ABANDONED_AFTER = Duration.ofSeconds(15);

    private enum Phase {
        PREPARED,
        HELD,
        RELEASED
    }

    /** What pieces of failed attempts depend on. After a change, a sweep may have deleted them. */
    private record Basis(BackupPointName previous, OptionalLong sinceMs, boolean isFull) {}

    private static final class Attempt {
        final PrepareRequest request;
        final List<LeaderReplica> leaders;
        final List<LogBackup.Noted> noted = new ArrayList<>();
        Phase phase = Phase.PREPARED;
        long calls;
        CompletableFuture<List<BackupLog>> copy; // null until it begins

        Attempt(PrepareRequest request, List<LeaderReplica> leaders) {
            this.request = request;
            this.leaders = leaders;
        }
    }

    private final BackupEnvironment environment;
    private final ReplicaSupervisor replicas;
    private final CommitHold hold;

    // Guarded by this
    private Attempt present; // null if there is none
    private long latest;
    private Basis basis;
    private BackupUpload.Unfinished unfinished;

    public BackupMethods(
            BackupEnvironment environment, ReplicaSupervisor replicas, CommitHold hold) {
        this.environment = environment;
        this.replicas = replicas;
        this.hold = hold;
    }

    public CompletableFuture<PrepareResponse> prepare(PrepareRequest request) {
        MetadataVersion version = MetadataTranslator.toModel(request.getVersion());
        return environment
                .node()
                .cluster()
                .await(version, METADATA_WITHIN)
                .thenApply(image -> {
                    if (!image.version().isAtLeast(version)) {
                        throw new BackupFailedException("its metadata is out of date");
                    }
                    begin(request, image);
                    return PrepareResponse.newBuilder()
                            .setRetentionMs(environment.settings().retention().toMillis())
                            .build();
                });
    }

    private synchronized void begin(PrepareRequest request, MetadataImage image) {
        if (request.getAttempt() <= latest) {
            throw outOfTurn();
        }
        latest = request.getAttempt();
        end();
        Basis now =
                new Basis(
                        request.getPrevious(),
                        image.tiers().backups().attempt().sinceMs(),
                        request.getFull());
        if (!now.equals(basis)) {
            basis = now;
            unfinished = new BackupUpload.Unfinished(new ConcurrentHashMap<>());
        }
        present =
                new Attempt(
                        request,
                        request.getLogsList().stream()
                                .map(log -> leaderOf(log.getLeadership(), image))
                                .toList());
        expectCall(present);
    }

    private LeaderReplica leaderOf(BackupLeadership wanted, MetadataImage image) {
        TopicId topicId = TopicIdTranslator.toModel(wanted.getTopicId());
        return replicas.leader(topicId, wanted.getPartition())
                .filter(leader ->
                        leader.leaderEpoch() == wanted.getLeaderEpoch()
                                && leader.highWatermark().isPresent())
                .orElseThrow(() ->
                        new BackupFailedException(
                                "it does not know the high watermark of %s-%d, because its leadership is new or has ended, or too few replicas are in sync"
                                        .formatted(
                                                image.topic(topicId)
                                                        .map(topic -> topic.topic().name())
                                                        .orElse("a deleted topic"),
                                                wanted.getPartition())));
    }

    public synchronized CompletableFuture<HoldResponse> hold(HoldRequest request) {
        Attempt attempt = advance(request.getAttempt(), Phase.PREPARED, Phase.HELD);
        hold.begin();
        environment.after(Duration.ofMillis(request.getLimitMs()), () -> endHold(attempt));
        for (LeaderReplica leader : attempt.leaders) {
            PreparedLog asked = attempt.request.getLogs(attempt.noted.size());
            long highWatermark =
                    leader.heldHighWatermark()
                            .orElseThrow(() ->
                                    new BackupFailedException(
                                            "its leadership of "
                                                    + leader.partition()
                                                    + " has ended"));
            PartitionLog log = leader.log();
            attempt.noted.add(
                    new LogBackup.Noted(
                            log,
                            LogPin.place(log, environment.plan().compactionLimit(highWatermark)),
                            highWatermark,
                            asked.hasUploadedEndOffset()
                                    ? OptionalLong.of(asked.getUploadedEndOffset())
                                    : OptionalLong.empty()));
        }

        return CompletableFuture.completedFuture(HoldResponse.getDefaultInstance());
    }

    private synchronized void endHold(Attempt attempt) {
        if (attempt.equals(present)) {
            hold.end();
        }
    }

    public synchronized CompletableFuture<ReleaseResponse> release(ReleaseRequest request) {
        var _ = advance(request.getAttempt(), Phase.HELD, Phase.RELEASED);
        return CompletableFuture.completedFuture(
                ReleaseResponse.newBuilder().setLasted(hold.end()).build());
    }

    public synchronized CompletableFuture<CopyResponse> copy(CopyRequest request) {
        Attempt attempt = advance(request.getAttempt(), Phase.RELEASED, Phase.RELEASED);
        if (attempt.copy == null) {
            attempt.copy =
                    new BackupUpload(environment, attempt.request, attempt.noted, unfinished)
                            .start();
            var _ =
                    attempt.copy.whenComplete(
                            (logs, thrown) -> attempt.noted.forEach(each -> each.pin().close()));
        }
        return new TimeLimit(environment.node().timer(), ANSWER_AFTER)
                .orElse(
                        attempt.copy.thenApply(logs ->
                                CopyResponse.newBuilder().setDone(true).addAllLogs(logs).build()),
                        CopyResponse.getDefaultInstance());
    }

    private Attempt advance(long number, Phase from, Phase to) {
        if (present == null || present.request.getAttempt() != number || present.phase != from) {
            throw outOfTurn();
        }
        present.phase = to;
        expectCall(present);
        return present;
    }

    private static BackupFailedException outOfTurn() {
        return new BackupFailedException(
                "it has restarted or given up the attempt, or a later one has begun");
    }

    private void expectCall(Attempt attempt) {
        long calls = ++attempt.calls;
        environment.after(ABANDONED_AFTER, () -> endIfUncalled(attempt, calls));
    }

    private synchronized void endIfUncalled(Attempt attempt, long calls) {
        if (attempt.equals(present) && attempt.calls == calls) {
            end();
        }
    }

    /** Gives up the present attempt, if there is one. */
    public synchronized void end() {
        if (present != null) {
            hold.end();
            Optional.ofNullable(present.copy)
                    .ifPresent(copy -> copy.completeExceptionally(outOfTurn()));
            present.noted.forEach(each -> each.pin().close());
            present = null;
        }
    }
}
