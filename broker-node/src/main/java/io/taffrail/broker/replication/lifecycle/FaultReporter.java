// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.grpc.Context;
import io.grpc.Status;
import io.taffrail.api.ReplicaTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.ReportReplicaRequest;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.transport.peer.GrpcFutures;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this broker's faulty replicas to the controller, and remembers whether the data directory
 * is slow, hung or failed. It repeats a report until the active controller has received it (P17,
 * P19), or until a newer report of the same replica replaces it. The broker counts as recovered
 * only when no report is outstanding. Thread-safe.
 */
public final class FaultReporter implements ReplicaFaults {
    private static final Logger LOG = LoggerFactory.getLogger(FaultReporter.class);
    private static final long RETRY_MS = 200;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /**
     * Time after which the disk no longer counts as slow. A hanging operation is reported every
     * second, so it has finished if no report came for this long (P10).
     */
    private static final long SLOW_FOR_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final Duration HUNG = Duration.ofSeconds(30);

    /**
     * Time after which a full disk is logged again. Replicas retry several times a second, so one
     * of them succeeded if no report came for this long.
     */
    private static final long FULL_DISK_OVER_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Report on its way. The number lets a repeated report replace an equal one. */
    private record Sending(long number, Report report, Runnable onAccepted) {}

    private final int brokerId;
    private final ControllerChannels channels;
    private final ScheduledExecutorService timer;
    private final Clock clock;
    private final Map<TopicPartition, Sending> newest = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicInteger outstanding = new AtomicInteger();
    private final AtomicLong fullDiskMetAt;
    private final RecentDamage recentDamage;
    private volatile long brokerEpoch;
    private volatile boolean directoryOffline;
    private volatile OptionalLong hungSince = OptionalLong.empty();
    private volatile OptionalLong slowSince = OptionalLong.empty();

    public FaultReporter(
            int brokerId,
            ControllerChannels channels,
            ScheduledExecutorService timer,
            Clock clock) {
        this.brokerId = brokerId;
        this.channels = channels;
        this.timer = timer;
        this.clock = clock;
        this.recentDamage = new RecentDamage(brokerId, clock);
        this.fullDiskMetAt = new AtomicLong(clock.nanoTime() - FULL_DISK_OVER_NANOS);
    }

    /** Sets the broker epoch for all reports. Called when the broker is registered. */
    public void registered(long epoch) {
        brokerEpoch = epoch;
    }

    public RecentDamage recentDamage() {
        return recentDamage;
    }

    /** Returns whether the active controller has received every report. */
    public boolean allReported() {
        return outstanding.get() == 0;
    }

    /**
     * Returns whether a write or an fsync hangs, so that other brokers should lead meanwhile (P10).
     */
    public boolean directorySlow() {
        return isRecent(slowSince);
    }

    /**
     * Returns whether a write or an fsync hangs for so long that this broker should be fenced
     * meanwhile (P10).
     */
    public boolean directoryHung() {
        return isRecent(hungSince);
    }

    private boolean isRecent(OptionalLong since) {
        return since.isPresent() && clock.nanoTime() - since.getAsLong() < SLOW_FOR_NANOS;
    }

    /** Returns whether a write or an fsync in the data directory failed (P18). */
    public boolean directoryOffline() {
        return directoryOffline;
    }

    @Override
    public void reported(Report report) {
        reported(report, () -> {});
    }

    @Override
    public void reported(Report report, Runnable onAccepted) {
        log(report);
        if (report.fault() == ReplicaFault.CORRUPT) {
            recentDamage.found(report.partition());
        }
        outstanding.incrementAndGet();
        Sending sending = new Sending(numbers.incrementAndGet(), report, onAccepted);
        newest.put(report.partition(), sending);
        send(sending);
    }

    private static void log(Report report) {
        switch (report.fault()) {
            case NONE ->
                    LOG.info(
                            "the replica of {} on this broker is whole again: it has every"
                                    + " committed record",
                            report.partition());
            case CORRUPT ->
                    LOG.warn(
                            "the log of {} on this broker is damaged or cannot be opened; reporting it to the"
                                    + " controller",
                            report.partition());
            case LOST ->
                    LOG.warn(
                            "the log of {} on this broker is missing; reporting it to the"
                                    + " controller",
                            report.partition());
            case SUSPECT ->
                    LOG.warn(
                            "the log of {} on this broker may lack acknowledged records;"
                                    + " reporting it to the controller",
                            report.partition());
            case CONTRADICTS ->
                    LOG.warn(
                            "the leader of {} lacks committed records that this broker has;"
                                    + " reporting it to the controller",
                            report.partition());
        }
    }

    /**
     * Logs only the first of many reports, whether disk space or file descriptors are missing.
     * {@code DataDirectoryWatch} logs when there is space again.
     */
    @Override
    public void directoryFull(TopicPartition partition, String message) {
        long now = clock.nanoTime();
        if (now - fullDiskMetAt.getAndSet(now) >= FULL_DISK_OVER_NANOS) {
            LOG.warn(
                    "the replica of {} cannot follow its leader, and other replicas on this"
                            + " broker cannot either: {}",
                    partition,
                    message);
        }
    }

    @Override
    public void directorySlow(TopicPartition partition, Duration duration) {
        if (!directorySlow()) {
            LOG.warn(
                    "the disk with the log of {} has not answered for {}; other brokers should"
                            + " lead meanwhile",
                    partition,
                    duration);
        }
        slowSince = OptionalLong.of(clock.nanoTime());
        if (duration.compareTo(HUNG) >= 0) {
            if (!directoryHung()) {
                LOG.error(
                        "the disk with the log of {} has not answered for {}; this broker serves no"
                                + " partition until the disk answers",
                        partition,
                        duration);
            }
            hungSince = slowSince;
        }
    }

    @Override
    public void directoryFailed(TopicPartition partition, IOException cause) {
        directoryOffline = true;
        LOG.error(
                "the disk failed at the log of {}; this broker appends nothing until it is"
                        + " restarted with a working disk",
                partition,
                cause);
    }

    /**
     * Sends outside of the gRPC context of the call that met the fault, because that call may end
     * first.
     */
    private void send(Sending sending) {
        try {
            Context.ROOT.run(() -> sendInRootContext(sending));
        } catch (RuntimeException | Error e) { // without direct memory gRPC cannot send it
            LOG.error(
                    "cannot send the report about {}; trying again",
                    sending.report().partition(),
                    e);
            sendLater(sending);
        }
    }

    private void sendInRootContext(Sending sending) {
        int controller = channels.next();
        GrpcFutures.whenDone(
                ControllerServiceGrpc.newFutureStub(channels.channel(controller))
                        .withDeadline(channels.deadlineAfter(TIMEOUT))
                        .reportReplica(request(sending.report())),
                response -> {
                    sending.onAccepted().run();
                    ended(sending);
                },
                failure -> again(sending, controller, Status.fromThrowable(failure)));
    }

    private void again(Sending sending, int controller, Status status) {
        switch (status.getCode()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> {
                channels.isNotActive(controller, Optional.empty());
                sendLater(sending);
            }
            default -> {
                LOG.warn(
                        "the controller refused the report about {}: {}",
                        sending.report().partition(),
                        status);
                ended(sending);
            }
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // sendAgain handles its failures
    private void sendLater(Sending sending) {
        timer.schedule(() -> sendAgain(sending), RETRY_MS, TimeUnit.MILLISECONDS);
    }

    private void sendAgain(Sending sending) {
        if (sending.equals(newest.get(sending.report().partition()))) {
            send(sending);
        } else {
            ended(sending);
        }
    }

    private void ended(Sending sending) {
        newest.remove(sending.report().partition(), sending);
        outstanding.decrementAndGet();
    }

    private ReportReplicaRequest request(Report report) {
        ReportReplicaRequest.Builder request =
                ReportReplicaRequest.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(report.partition().topicId()))
                        .setPartition(report.partition().partition())
                        .setLeaderEpoch(report.leaderEpoch())
                        .setBrokerId(brokerId)
                        .setBrokerEpoch(brokerEpoch)
                        .setFault(ReplicaTranslator.toProto(report.fault()))
                        .setLogEndOffset(report.logEndOffset())
                        .setShortened(report.shortened());
        report.lastEpoch().ifPresent(request::setLastEpoch);
        return request.build();
    }
}
