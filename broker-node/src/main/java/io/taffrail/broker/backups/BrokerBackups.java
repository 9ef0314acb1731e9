// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.taffrail.api.BackupTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.api.internal.v1.BackupLeaderships;
import io.taffrail.api.internal.v1.BackupServiceGrpc;
import io.taffrail.api.internal.v1.TakePointRequest;
import io.taffrail.api.internal.v1.TakePointResponse;
import io.taffrail.broker.backups.restore.GroupAndQueueLoader;
import io.taffrail.broker.backups.restore.LogRestoreScheduler;
import io.taffrail.broker.backups.take.BackupEnvironment;
import io.taffrail.broker.backups.take.BackupExpiry;
import io.taffrail.broker.backups.take.BackupFailedException;
import io.taffrail.broker.backups.take.BackupMethods;
import io.taffrail.broker.backups.take.BackupRunner;
import io.taffrail.broker.backups.take.BackupServiceClient;
import io.taffrail.broker.backups.take.RecoveryPointClock;
import io.taffrail.broker.backups.take.RecoveryPointContents;
import io.taffrail.broker.backups.take.TopicSeals;
import io.taffrail.broker.coordinator.GroupCoordinators;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.replication.api.CommitHold;
import io.taffrail.broker.replication.tier.TierEnvironment;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles the backup feature of one broker and serves BackupService. Its timer drives the taking
 * and expiry of backups (recovery points), and tells the controllers which restored partitions have
 * all their records. It does nothing in a cluster that has never had a backup or a restore.
 * Thread-safe.
 */
public final class BrokerBackups implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerBackups.class);
    private static final Duration TICK = Duration.ofMillis(100);
    private static final int MAX_REPORTED = 5_000;

    private final BackupEnvironment environment;
    private final TierEnvironment node;
    private final ReplicaSupervisor replicas;
    private final RequestForwarder forwarding;
    private final BackupMethods methods;
    private final BackupRunner runner;
    private final BackupExpiry expiry;
    private final BackupHealth health;
    private final TopicSeals seals;
    private final GroupAndQueueLoader readers;
    private ScheduledFuture<?> ticks; // guarded by this; null until they are needed
    private boolean closed; // guarded by this
    private volatile boolean isReporting;

    /**
     * @param admission completes when all brokers can use the store (S13). Its argument allows a
     *     store without the earlier points
     */
    public BrokerBackups(
            BackupEnvironment environment,
            ReplicaSupervisor replicas,
            CommitHold hold,
            LogRestoreScheduler filler,
            RequestForwarder forwarding,
            GroupCoordinators coordinators,
            Function<Boolean, CompletableFuture<Void>> admission) {
        this.environment = environment;
        this.node = environment.node();
        this.replicas = replicas;
        this.forwarding = forwarding;
        this.seals = new TopicSeals(environment, hold, forwarding);
        this.readers = new GroupAndQueueLoader(environment, coordinators, forwarding);
        this.methods = new BackupMethods(environment, replicas, hold);
        RecoveryPointClock clock =
                new RecoveryPointClock(node.clock(), node.retentionClock(), environment.settings());
        this.expiry = new BackupExpiry(environment, clock);
        this.runner =
                new BackupRunner(
                        environment,
                        new BackupServiceClient(node.brokerId(), forwarding, methods),
                        clock,
                        admission,
                        expiry::missing);
        this.health = new BackupHealth(environment, runner, expiry, filler);
    }

    /** Begins to follow the metadata. */
    public void start() {
        var _ =
                node.cluster()
                        .subscribe(image -> {
                            if (environment.settings().interval().isPresent()
                                    || !image.tiers().backups().equals(BackupMetadata.EMPTY)) {
                                startTicks();
                            }
                        });
    }

    private synchronized void startTicks() {
        if (ticks == null && !closed) {
            ticks =
                    node.timer()
                            .scheduleWithFixedDelay(
                                    this::tick,
                                    TICK.toNanos(),
                                    TICK.toNanos(),
                                    TimeUnit.NANOSECONDS);
        }
    }

    private void tick() {
        try {
            MetadataImage image = environment.image();
            health.follow(image);
            runner.step(image);
            expiry.step(image);
            reportFilled(image);
        } catch (RuntimeException e) {
            LOG.error("a step of the backups failed, and will be repeated", e);
        }
    }

    /** Tells the controllers which restored partitions no longer need the store (B13). */
    private void reportFilled(MetadataImage image) {
        if (isReporting) {
            return;
        }
        BackupLeaderships.Builder filled = BackupLeaderships.newBuilder();
        image.tiers()
                .backups()
                .unfilled()
                .forEach((topicId, ranges) ->
                        ranges.forEach((partition, range) ->
                                replicas.leader(topicId, partition)
                                        .filter(leader ->
                                                filled.getLeadershipsCount() < MAX_REPORTED
                                                        && leader.hasReplicated(
                                                                range.startOffset(),
                                                                range.endOffset()))
                                        .ifPresent(leader ->
                                                filled.addLeaderships(
                                                        RecoveryPointContents.leadership(
                                                                topicId,
                                                                partition,
                                                                leader.leaderEpoch())))));
        if (filled.getLeadershipsCount() > 0) {
            isReporting = true;
            var _ =
                    environment
                            .send(BackupCommand.newBuilder().setFilled(filled))
                            .whenComplete((done, thrown) -> isReporting = false);
        }
    }

    /**
     * Completes with a point whose instant is after this call. Fails with the refusal for the
     * client.
     */
    public CompletableFuture<BackupPoint> takePoint(TakePointRequest request, Duration atMost) {
        Optional<HostPort> other =
                BackupEnvironment.runnerIn(environment.image())
                        .filter(broker -> broker.brokerId() != node.brokerId())
                        .flatMap(BrokerEntry::apiAddress);

        return other.map(address ->
                        forwarding.callBroker(
                                BackupServiceGrpc.getTakePointMethod(), request, atMost, address))
                .orElseGet(() -> takePointHere(request))
                .handle((answer, thrown) -> {
                    if (thrown != null) {
                        throw StatusTranslator.toException(
                                LogFailure.of(
                                        LogError.INVALID_CONFIG,
                                        "cannot take a recovery point: "
                                                + BackupFailedException.describe(thrown)));
                    }
                    return BackupTranslator.toModel(answer.getPoint());
                });
    }

    private CompletableFuture<TakePointResponse> takePointHere(TakePointRequest request) {
        startTicks();
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(runner::takePoint, node.timer())
                .thenApply(point ->
                        TakePointResponse.newBuilder()
                                .setPoint(BackupTranslator.toProto(point))
                                .build());
    }

    public ServerServiceDefinition service() {
        return MethodDefinitions.service(
                BackupServiceGrpc.getServiceDescriptor(),
                List.of(
                        unary(BackupServiceGrpc.getPrepareMethod(), methods::prepare),
                        unary(BackupServiceGrpc.getHoldMethod(), methods::hold),
                        unary(BackupServiceGrpc.getReleaseMethod(), methods::release),
                        unary(BackupServiceGrpc.getCopyMethod(), methods::copy),
                        unary(BackupServiceGrpc.getSealMethod(), seals::answer),
                        unary(BackupServiceGrpc.getRestoreReadersMethod(), readers::answer),
                        unary(BackupServiceGrpc.getTakePointMethod(), this::takePointHere)));
    }

    private static <Q, R> ServerMethodDefinition<?, ?> unary(
            MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
        return MethodDefinitions.unary(
                method,
                request ->
                        CompletableFuture.completedFuture(request)
                                .thenCompose(handler)
                                .exceptionally(thrown -> {
                                    throw Status.FAILED_PRECONDITION
                                            .withDescription(BackupFailedException.describe(thrown))
                                            .asRuntimeException();
                                }));
    }

    public TopicSeals seals() {
        return seals;
    }

    public GroupAndQueueLoader readers() {
        return readers;
    }

    public BackupHealth health() {
        return health;
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            Optional.ofNullable(ticks).ifPresent(running -> running.cancel(false));
        }
        methods.end();
    }
}
