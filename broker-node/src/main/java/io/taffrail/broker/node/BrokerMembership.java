// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.admin.health.DiskProblem;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.NodeRole;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.replication.lifecycle.BrokerIdentity;
import io.taffrail.broker.replication.lifecycle.BrokerLifecycle;
import io.taffrail.broker.replication.lifecycle.PeerReachabilityCheck;
import io.taffrail.broker.state.metadata.MetadataFollower;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a broker a member of its cluster: it registers the broker, sends heartbeats, applies the
 * metadata to the replicas, and leaves when the broker stops. Thread-safe. Metadata images are
 * applied on the metadata thread.
 */
final class BrokerMembership {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerMembership.class);
    private static final int HEARTBEATS_PER_TIMEOUT = 6;
    private static final Duration HAND_OVER = Duration.ofSeconds(10);
    private static final Duration END_SESSION = Duration.ofSeconds(1);

    private final BrokerContext setting;
    private final ClusterLinks links;
    private final ReplicaComponents held;
    private final AtomicLong brokerEpoch;
    private final BrokerLifecycle session;
    private final BrokerReadiness readiness;
    private final DataDirectoryWatch disk;
    private final MetadataFollower follower;

    /**
     * Creates the membership. It connects to no other node yet.
     *
     * @param brokerEpoch set when the broker is registered
     * @param onDeath receives the reason if the broker cannot continue
     */
    BrokerMembership(
            BrokerContext setting,
            ClusterLinks links,
            ReplicaComponents held,
            AtomicLong brokerEpoch,
            Consumer<String> onDeath) {
        this.setting = setting;
        this.links = links;
        this.held = held;
        this.brokerEpoch = brokerEpoch;
        session =
                new BrokerLifecycle(
                        identity(),
                        setting.directory(),
                        links.controllers(),
                        links.cluster(),
                        links.clock(),
                        this::health,
                        onDeath,
                        setting.threads().session(),
                        setting.config().sessionTimeout().dividedBy(HEARTBEATS_PER_TIMEOUT));
        links.cluster().askCommitIndexBy(session::commitIndex);
        readiness =
                new BrokerReadiness(
                        links.cluster(),
                        session,
                        held.faults(),
                        held.replicas().counts(),
                        new PeerReachabilityCheck(
                                setting.brokerId(), links.cluster(), links.peers()),
                        this::lacksController,
                        this::diskProblem);
        disk =
                new DataDirectoryWatch(
                        setting.environment().files(),
                        setting.directory(),
                        held.reserve(),
                        setting.config().storage().reserveBytes(),
                        held.replicas(),
                        held.faults(),
                        session::healthChanged);
        follower =
                new MetadataFollower(
                        setting.brokerId(),
                        links.controllers(),
                        links.cluster(),
                        session,
                        new ReplicasFollow(),
                        setting.environment().images(),
                        setting.clock(),
                        setting.threads().metadata());
    }

    private Optional<String> diskProblem() {
        MetadataImage image = links.cluster().image();
        return DiskProblem.found(disk)
                .or(() -> image.broker(setting.brokerId()).flatMap(DiskProblem::recorded));
    }

    private boolean lacksController() {
        return !setting.config().has(NodeRole.CONTROLLER)
                && links.controllers().ids().contains(setting.brokerId());
    }

    private BrokerIdentity identity() {
        NodeConfig config = setting.config();
        UUID incarnationId = setting.environment().machine().newId();
        List<Endpoint> endpoints = new ArrayList<>();
        endpoints.add(
                new Endpoint(
                        Endpoint.Kind.API, config.listen().advertised(setting.listen().port())));
        config.listen().kafka().ifPresent(kafka -> endpoints.addAll(kafka.endpoints()));
        return new BrokerIdentity(
                setting.brokerId(),
                incarnationId,
                endpoints,
                config.rack(),
                SoftwareVersion.text(),
                config.replication().limits(),
                config.topics().defaults());
    }

    private BrokerLifecycle.Health health() {
        List<DirectoryId> directory = List.of(setting.directory().directoryId());
        return new BrokerLifecycle.Health(
                readiness.isRecovered(),
                follower.isApplying(),
                disk.readOnly(),
                held.faults().directoryHung(),
                held.faults().directorySlow() ? directory : List.of(),
                held.faults().directoryOffline() ? directory : List.of(),
                held.fetchers().unreachableLeaders());
    }

    BrokerReadiness readiness() {
        return readiness;
    }

    /** Returns the watch that knows the last state of the disk. */
    DataDirectoryWatch disk() {
        return disk;
    }

    /** Applies metadata to the replicas of this broker. */
    private final class ReplicasFollow implements MetadataFollower.Effect {
        private final ReplicaSupervisor replicas = held.replicas();

        @Override
        public void applyImage(MetadataImage image) throws IOException {
            held.reachLevelOf(image, setting);
            held.tiers().follow(image);
            throttle(image);
            replicas.applyImage(image);
            lookWhetherInEffect();
        }

        private void lookWhetherInEffect() throws IOException {
            if (replicas.isComplete()) {
                held.resumeRetentionClock();
            }
            if (replicas.isComplete() && readiness.onInEffect()) {
                LOG.info(
                        "{} replicas are open, {} of them as leaders; {} bytes verified",
                        replicas.counts().all(),
                        replicas.counts().leading(),
                        replicas.counts().verifiedBytes());
                session.healthChanged();
                setting.directory().onLogsOpened();
            }
        }

        @Override
        public void applyChanges(MetadataImage image, List<MetadataChange> changes)
                throws IOException {
            held.reachLevelOf(image, setting);
            held.tiers().follow(image);
            throttle(image);
            replicas.applyChanges(image, changes);
        }

        @Override
        public boolean isComplete() {
            return replicas.isComplete();
        }

        @Override
        public void complete() throws IOException {
            replicas.complete();
            lookWhetherInEffect();
        }

        private void throttle(MetadataImage image) {
            held.throttleAs(image, setting.config().replication().catchUpBytesPerSecond());
        }
    }

    /** Registers the broker in the background, and then follows the metadata. */
    @SuppressWarnings("FutureReturnValueIgnored") // never fails, but may never complete
    void join() {
        session.start().thenAccept(this::joined);
    }

    private void joined(long registered) {
        LOG.info(
                "joined cluster {} as broker {}, epoch {}",
                links.cluster().clusterId(),
                setting.brokerId(),
                registered);
        brokerEpoch.set(registered);
        held.faults().registered(registered);
        follower.start(registered);
        lookForControllers(session.answers());
    }

    /**
     * Checks after each session timeout whether a controller has answered. If none has, the streams
     * of clients that watch topics here must end, because they would not learn of new leaders.
     */
    private void lookForControllers(long answersBefore) {
        after(
                setting.config().sessionTimeout(),
                () -> {
                    if (readiness.isStopping()) {
                        return;
                    }
                    long answers = session.answers();
                    if (answers == answersBefore) {
                        links.cluster().outOfTouch();
                    }
                    lookForControllers(answers);
                    held.lookForOutages(
                            links.cluster().image(), answers != answersBefore && !session.fenced());
                });
    }

    /**
     * Asks the controller to move all leaderships to other brokers. Completes after {@link
     * #HAND_OVER} at the latest, and never fails.
     */
    CompletableFuture<Void> leave() {
        CompletableFuture<Void> left = session.leave();
        after(HAND_OVER, () -> left.completeExceptionally(new TimeoutException()));
        return left.exceptionally(failure -> {
            LOG.warn(
                    "could not hand over all leaderships within {} s; stopping anyway",
                    HAND_OVER.toSeconds(),
                    failure);
            return null;
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the event runs, unless the threads stop first
    private void after(Duration delay, Runnable event) {
        setting.threads().timer().schedule(event, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Stops following the metadata. Completes when no image is being applied. */
    CompletableFuture<Void> stopFollowing() {
        return follower.stop();
    }

    /**
     * Notifies the controllers that this broker has stopped. Completes after {@link #END_SESSION}
     * at the latest, and never fails.
     */
    CompletableFuture<Void> endSession() {
        return new TimeLimit(setting.threads().timer(), END_SESSION).orElse(session.end(), null);
    }

    /** Ends the session and stops following the metadata, without handing over leaderships. */
    void close() {
        session.close();
        follower.close();
    }
}
