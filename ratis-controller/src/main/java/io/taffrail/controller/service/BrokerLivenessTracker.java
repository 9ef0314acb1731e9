// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tracks the active controller's contact with all brokers, and decides which of them count as dead,
 * and which may count as alive (P6). This state is not replicated. Times are passed in, in
 * nanoseconds of one clock. For one thread.
 */
final class BrokerLivenessTracker {
    /**
     * Delay of a scan after which the controller itself was paused. Silence of brokers then proves
     * nothing.
     */
    private static final long OWN_PAUSE = Duration.ofMillis(250).toNanos();

    /** Time in which no process can lose its machine, start again and register. */
    private static final long NO_RESTART_WITHIN = Duration.ofSeconds(1).toNanos();

    private static final long SAME_CAUSE = Duration.ofSeconds(1).toNanos();
    private static final long FENCINGS_MEMORY = Duration.ofMinutes(5).toNanos();
    private static final int FENCINGS_OF_A_FLAPPER = 3;
    private static final long FLAPPER_PROBATION = Duration.ofSeconds(30).toNanos();

    private final long sessionTimeout;
    private final long shortGrace;
    private final Map<Integer, BrokerLiveness> sessions = new TreeMap<>();
    private final ReportedLimits limits = new ReportedLimits();
    private OptionalLong lastScan = OptionalLong.empty();

    BrokerLivenessTracker(Duration sessionTimeout, Duration shortGrace) {
        this.sessionTimeout = sessionTimeout.toNanos();
        this.shortGrace = shortGrace.toNanos();
    }

    /**
     * Starts with all brokers in contact now. Called when this controller has become the active
     * one.
     */
    void begin(MetadataImage image, long now) {
        sessions.clear();
        lastScan = OptionalLong.of(now);
        for (BrokerEntry broker : image.brokers()) {
            sessions.put(broker.brokerId(), new BrokerLiveness(broker.brokerEpoch(), now));
        }
    }

    /** Called when a broker has opened a stream under this registration. */
    void opened(int brokerId, long brokerEpoch, long now) {
        session(brokerId, brokerEpoch, now).opened(brokerEpoch, now);
    }

    /** Returns the limits that brokers sent when they opened their streams. Thread-safe. */
    ReportedLimits limits() {
        return limits;
    }

    /** Called for each heartbeat. */
    void heard(
            int brokerId,
            long brokerEpoch,
            MetadataVersion applied,
            Set<Integer> cannotReach,
            long now) {
        session(brokerId, brokerEpoch, now).heard(applied, cannotReach, now);
    }

    /** Called when a heartbeat says that the broker is still applying metadata from the feed. */
    void applying(int brokerId, long brokerEpoch, long now) {
        session(brokerId, brokerEpoch, now).applying(now);
    }

    /** Ignores the silence of a broker until now, because this controller has caused it. */
    void excuse(int brokerId, long now) {
        BrokerLiveness session = sessions.get(brokerId);
        if (session != null && session.goneAt().isEmpty()) {
            session.forgive(now);
        }
    }

    /** Called when the broker's stream has ended. */
    void broken(int brokerId, long brokerEpoch, long now) {
        session(brokerId, brokerEpoch, now).broken(now);
    }

    /** Returns whether to probe a broker's process now, because it has no stream. */
    boolean takeProbe(BrokerEntry broker, long now) {
        return !broker.fenced()
                && session(broker.brokerId(), broker.brokerEpoch(), now).takeProbe(now);
    }

    /** Called when a probe found that the broker's process is gone. */
    void gone(int brokerId, long brokerEpoch, long now) {
        BrokerLiveness session = session(brokerId, brokerEpoch, now);
        if (!session.isOpen()) { // else it is back meanwhile
            session.gone(now);
        }
    }

    private BrokerLiveness session(int brokerId, long brokerEpoch, long now) {
        BrokerLiveness session =
                sessions.computeIfAbsent(brokerId, id -> new BrokerLiveness(brokerEpoch, now));
        if (session.brokerEpoch() != brokerEpoch) {
            session.restart(brokerEpoch, now);
        }
        return session;
    }

    /**
     * Returns the brokers to fence. Must be called often. A call after a long pause returns none.
     */
    List<BrokerEntry> due(MetadataImage image, long now) {
        boolean wasPaused = lastScan.isPresent() && now - lastScan.getAsLong() > OWN_PAUSE;
        lastScan = OptionalLong.of(now);
        List<BrokerEntry> due = new ArrayList<>();
        for (BrokerEntry broker : image.brokers()) {
            BrokerLiveness session = session(broker.brokerId(), broker.brokerEpoch(), now);
            session.awaits(image.version().index(), now);
            if (wasPaused) {
                session.forgive(now);
            } else if (!broker.fenced() && isDead(session, now)) {
                due.add(broker);
            }
        }
        return due;
    }

    private boolean isDead(BrokerLiveness session, long now) {
        boolean silent = now - session.lastContact() >= sessionTimeout;
        boolean behind = session.isBehindSince(now - sessionTimeout);
        boolean gone =
                session.goneAt().isPresent()
                        && now - session.goneAt().getAsLong() >= shortGrace
                        && !brokeTogether(session);
        return silent || behind || gone;
    }

    /**
     * Returns whether a third of all sessions, and at least two, broke within a second. Their
     * common cause is then on this side.
     */
    private boolean brokeTogether(BrokerLiveness one) {
        long at = one.brokenAt().orElse(one.lastContact());
        long together =
                sessions.values().stream()
                        .filter(other -> other.brokenAt().isPresent())
                        .filter(other -> Math.abs(other.brokenAt().getAsLong() - at) <= SAME_CAUSE)
                        .count();
        return together >= 2 && together * 3 >= sessions.size();
    }

    /** Called when a broker was fenced for its silence. */
    void fenced(int brokerId, long now) {
        BrokerLiveness session = sessions.get(brokerId);
        if (session != null) {
            session.fenced(now, FENCINGS_MEMORY);
        }
    }

    /**
     * Returns whether a healthy broker may be unfenced now. A broker that is behind may not,
     * because it would be fenced again at once. A broker that was fenced often must first stay
     * connected for a while.
     */
    boolean mayUnfence(int brokerId, long now) {
        BrokerLiveness session = sessions.get(brokerId);
        return session != null
                && !session.isBehindSince(now - sessionTimeout)
                && (session.fencingsSince(now - FENCINGS_MEMORY) < FENCINGS_OF_A_FLAPPER
                        || now - session.unbrokenSince() >= FLAPPER_PROBATION);
    }

    /** Returns whether a broker has an open stream and was not silent for the session timeout. */
    boolean isLive(int brokerId, long now) {
        BrokerLiveness session = sessions.get(brokerId);
        return session != null
                && session.brokenAt().isEmpty()
                && now - session.lastContact() < sessionTimeout;
    }

    /** Returns whether a broker has an open stream and sent a message on it in the last second. */
    boolean hasJustSpoken(int brokerId, long now) {
        return isLive(brokerId, now)
                && now - sessions.get(brokerId).lastContact() < NO_RESTART_WITHIN;
    }

    /** Returns the version that a broker has applied, by its last heartbeat. */
    Optional<MetadataVersion> applied(int brokerId) {
        return Optional.ofNullable(sessions.get(brokerId)).map(BrokerLiveness::applied);
    }

    /** Returns the brokers that report that they cannot reach another one (P9). */
    SortedSet<Integer> cutOffFrom(int brokerId) {
        SortedSet<Integer> cutOff = new TreeSet<>();
        sessions.forEach((id, session) -> {
            if (session.unreachable().contains(brokerId)) {
                cutOff.add(id);
            }
        });
        return cutOff;
    }
}
