// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.grpc.ServerServiceDefinition;
import io.netty.buffer.ByteBufAllocator;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.api.v1.HealthVerdict;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.health.MirrorHealth;
import io.taffrail.broker.groups.service.GroupMetricsSource;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.queues.service.QueueReports;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.DataDirectoryException;
import io.taffrail.controller.decide.ShutdownDecision;
import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Broker of a node. It joins the cluster after its services can be reached. {@link BrokerReadiness}
 * decides when it is ready.
 *
 * <p>Its parts, each of which needs those before it: {@link ClusterLinks}, {@link
 * ReplicaComponents}, {@link BrokerMembership}, {@link BrokerServices}. This class stops them, in
 * the order that a clean stop needs (P3, P11). Thread-safe.
 */
public final class Broker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

    /**
     * Time that the stop waits for unanswered writes. Meanwhile the other partitions take no
     * writes, so one partition that cannot commit must not hold them up for longer.
     */
    private static final Duration FINISH_WRITES = Duration.ofSeconds(1);

    private static final Duration REACH_CONTROLLER = Duration.ofSeconds(3);
    private static final Duration HAND_OVER = Duration.ofSeconds(10); // P11

    private final BrokerContext setting;
    private final ClusterLinks links;
    private final ReplicaComponents held;
    private final BrokerMembership membership;
    private final BrokerServices services;

    /**
     * Creates the broker. It opens no log and connects to no other node yet.
     *
     * @param listen address on which the API will listen
     * @param threads used by this broker only
     * @param onDeath receives the reason if the broker cannot continue
     */
    public Broker(
            NodeConfig config,
            HostPort listen,
            NodeEnvironment environment,
            DataDirectory directory,
            NodeExecutors threads,
            NodeMetrics metrics,
            Consumer<String> onDeath) {
        AtomicLong brokerEpoch = new AtomicLong(-1);
        setting = new BrokerContext(config, listen, environment, directory, threads);
        links = ClusterLinks.in(setting);
        held = ReplicaComponents.in(setting, links, brokerEpoch::get, metrics);
        membership = new BrokerMembership(setting, links, held, brokerEpoch, onDeath);
        services = new BrokerServices(setting, links, held, membership.disk(), metrics);
        metrics.watch(held.replicas().counts());
        metrics.watch(membership.disk());
        metrics.watch(held.faults().recentDamage());
        metrics.watch(held.journal());
        metrics.watch(held.tiers());
        metrics.watch(held.compaction());
        metrics.watch(held.producers(), held.keys());
        metrics.watch(
                new TransactionMetrics(
                        held.replicas()::leadersInTransactions,
                        setting.clock(),
                        config.limits().groups().transactionMs()));
    }

    /** Returns the replicas, for tests that inspect their logs. */
    public ReplicaSupervisor replicas() {
        return held.replicas();
    }

    /** Returns the gRPC services for clients and other brokers. */
    public List<ServerServiceDefinition> services() {
        return services.definitions();
    }

    /** Returns the time of the cluster, or empty while it is not known (P16). */
    OptionalLong nowMs() {
        return links.clock().votedMs();
    }

    /** Returns the metadata that is in effect on this broker. */
    MetadataImage image() {
        return links.cluster().image();
    }

    double producerUse() {
        return held.producers().producerUse(setting.clock().wallMs());
    }

    double producerUseAtMost() {
        return held.producers().producerUseAtMost();
    }

    double idempotencyKeyUse() {
        return held.keys().use();
    }

    double transactionUse() {
        return held.producers().transactionUse();
    }

    /** Returns the figures of the consumer groups that this broker coordinates. */
    public GroupMetricsSource groupFigures() {
        return services.groupFigures();
    }

    /**
     * Adds the notices of another part of the node to the cluster's health. The source must not
     * block.
     */
    void addNotices(Supplier<List<HealthProblem>> source) {
        services.addNotices(source);
    }

    /** Returns the problems and notices that only this broker knows. */
    HealthVerdict health() {
        return services.health();
    }

    MirrorHealth mirrors() {
        return services.mirrors();
    }

    QueueReports queueReports() {
        return services.queueReports();
    }

    /** Returns the allocator that the API server must use for the buffers of connections. */
    ByteBufAllocator allocator() {
        return services.allocator();
    }

    /** Calls {@link BrokerReadiness#hasJoined}. */
    boolean hasJoined() {
        return membership.readiness().hasJoined();
    }

    /** Returns the reasons why this broker is not ready, or an empty list if it is. */
    public List<String> notReadyReasons() {
        return membership.readiness().missing();
    }

    /**
     * Joins the cluster in the background.
     *
     * @param onReady receives about once per second whether this broker is ready
     */
    @SuppressWarnings("FutureReturnValueIgnored") // it runs until the threads are stopped
    public void join(Consumer<Boolean> onReady) {
        held.scrubber().start();
        setting.threads()
                .upkeep()
                .scheduleWithFixedDelay(membership.disk()::look, 0, 1, TimeUnit.SECONDS);
        setting.threads()
                .upkeep()
                .scheduleWithFixedDelay(held.journal()::eraseOldRecords, 1, 1, TimeUnit.HOURS);
        setting.threads()
                .timer() // the upkeep's thread hangs with the disk
                .scheduleWithFixedDelay(
                        () -> onReady.accept(notReadyReasons().isEmpty()),
                        100,
                        1000,
                        TimeUnit.MILLISECONDS);
        membership.join();
    }

    /**
     * Completes when the active controller has answered this broker, or after a while. Never fails.
     */
    public CompletableFuture<?> reachController() {
        return links.cluster().catchUp(REACH_CONTROLLER);
    }

    /**
     * Returns the steps of a clean stop (P3, P11). The caller begins each one when the one before
     * it has completed. They are a list because a node runs them on a thread that may block, and a
     * simulation has no such thread.
     *
     * @param afterHandOver runs when other brokers lead, while this one still forwards requests
     * @param closeApi runs when this broker refuses all requests, before it closes its logs
     */
    public List<Supplier<CompletableFuture<Void>>> stopSteps(
            Runnable afterHandOver, Runnable closeApi) {
        return List.of(
                this::moveLeaderships,
                () -> {
                    afterHandOver.run();
                    refuseRequests();
                    closeApi.run();
                    return closeLogs();
                },
                membership::endSession);
    }

    /**
     * Hands over all leaderships to other brokers (P11). Completes after some seconds even if no
     * other broker took over, and never fails.
     */
    private CompletableFuture<Void> moveLeaderships() {
        membership.readiness().onStopping();
        held.replicas().beginHandOver();
        LOG.info(
                "stopping: handing over the leadership of {} partitions",
                held.replicas().counts().leading());
        return leave();
    }

    /**
     * Stops writes and answers the pending ones before the leaderships end, because no broker can
     * answer them later. If a partition could not take writes without this broker, and another
     * replica can still take its place, the controller makes this broker wait (P11). Writes
     * continue until then.
     */
    private CompletableFuture<Void> leave() {
        Predicate<MetadataImage> mayLeave =
                image -> !ShutdownDecision.isMissedBy(image, setting.brokerId());
        boolean atOnce = mayLeave.test(links.cluster().image());
        CompletableFuture<Void> finished =
                links.cluster()
                        .await(mayLeave, HAND_OVER)
                        .thenCompose(image -> services.finishWrites());
        if (!atOnce) {
            return membership.leave();
        }
        return new TimeLimit(setting.threads().timer(), FINISH_WRITES)
                .orElse(finished, null)
                .thenCompose(none -> membership.leave());
    }

    private void refuseRequests() {
        LogFailure why =
                LogFailure.of(
                        LogError.SHUTTING_DOWN, "broker " + setting.brokerId() + " is stopping");
        held.finder().close(why);
        held.replicas().resignAll(why);
    }

    /** Closes all logs, and writes the mark of a clean stop if that succeeded (P3). Never fails. */
    private CompletableFuture<Void> closeLogs() {
        services.stopBackups();
        held.tiers().close();
        held.upkeep().close();
        held.compaction().close();
        held.scrubber().close();
        held.fetchers().close();
        return membership
                .stopFollowing()
                .thenRunAsync(this::closeAndMark, setting.threads().metadata());
    }

    private void closeAndMark() {
        Optional<Map<String, Long>> ends = held.replicas().close();
        try {
            held.journal().close();
        } catch (IOException e) {
            LOG.warn("could not empty the journal; the next start replays it", e);
        }
        DataDirectory directory = setting.directory();
        if (ends.isPresent() && directory.brokerEpoch().isPresent()) {
            try {
                directory.writeCleanMark(
                        new CleanShutdownMarker(directory.brokerEpoch().getAsLong(), ends.get()));
                LOG.info("stopped: {} logs are closed", ends.get().size());
            } catch (DataDirectoryException e) {
                LOG.warn(
                        "could not write the mark of a clean stop; the next start verifies every"
                                + " log",
                        e);
            }
        }
    }

    /**
     * Stops everything at once, without handing over leaderships and without forcing the logs to
     * disk.
     */
    @Override
    public void close() {
        membership.readiness().onStopping();
        services.stopBackups();
        held.tiers().close();
        held.upkeep().close();
        held.compaction().close();
        held.scrubber().close();
        membership.close();
        held.fetchers().close();
        services.close();
        links.close();
        held.replicas().abandon();
        held.journal().abandon();
    }
}
