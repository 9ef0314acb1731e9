// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.model.Backoff;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Records what the active controller knows about whether one broker is alive: its last contact, the
 * state of its stream, and the probes of its process. Times are in nanoseconds.
 */
final class BrokerLiveness {
    /** Pauses between the probes of a broker's process. In practice they have no limit. */
    private static final Backoff PROBE_PAUSES =
            new Backoff(Duration.ofMillis(100), Duration.ofDays(365));

    private final Deque<Long> fencings = new ArrayDeque<>();
    private long brokerEpoch;
    private long lastContact;
    private long openedAt;
    private boolean open;
    private OptionalLong brokenAt = OptionalLong.empty();
    private OptionalLong goneAt = OptionalLong.empty();
    private long nextProbeAt;
    private int probes; // since the broker has had no stream
    private MetadataVersion applied = MetadataVersion.NONE;
    private long awaitedIndex;
    private long awaitedSince;
    private Set<Integer> unreachable = Set.of();

    BrokerLiveness(long brokerEpoch, long now) {
        restart(brokerEpoch, now);
    }

    /** Called when the broker has opened a stream, for the first time or again. */
    void opened(long epoch, long now) {
        restart(epoch, now);
        open = true;
    }

    /** Starts again with a registration, about whose contact nothing is known yet. */
    void restart(long epoch, long now) {
        brokerEpoch = epoch;
        lastContact = now;
        openedAt = now;
        open = false;
        brokenAt = OptionalLong.empty();
        goneAt = OptionalLong.empty();
        awaitedIndex = 0;
        awaitedSince = now;
        probeFrom(now);
    }

    private void probeFrom(long now) {
        nextProbeAt = now;
        probes = 0;
    }

    /**
     * Returns whether to probe the broker's process now. A broker without a stream is probed at
     * once, and then less and less often. One probe is not enough, because a process that ends
     * breaks its streams a moment before its port refuses connections.
     */
    boolean takeProbe(long now) {
        if (open || goneAt.isPresent() || now - nextProbeAt < 0) {
            return false;
        }
        probes++;
        nextProbeAt = now + PROBE_PAUSES.after(probes).toNanos();
        return true;
    }

    void heard(MetadataVersion appliedByBroker, Set<Integer> cannotReach, long now) {
        lastContact = now;
        applied = appliedByBroker;
        unreachable = cannotReach;
    }

    /** Updates since when the broker has been behind the metadata that it should apply. */
    void awaits(long appliedHere, long now) {
        if (applied.index() >= awaitedIndex) {
            awaitedIndex = appliedHere;
            awaitedSince = now;
        }
    }

    /** Called when the broker is still applying metadata. It is then slow, but connected. */
    void applying(long now) {
        awaitedSince = now;
    }

    void broken(long now) {
        open = false;
        brokenAt = OptionalLong.of(now);
        probeFrom(now);
    }

    /**
     * Called when the broker's port refuses connections, because its process is gone. If no stream
     * was open before, the last contact counts as the time of the break.
     */
    void gone(long now) {
        goneAt = OptionalLong.of(now);
        if (brokenAt.isEmpty()) {
            brokenAt = OptionalLong.of(lastContact);
        }
    }

    /** Ignores all silence until now, because the controller itself was paused. */
    void forgive(long now) {
        lastContact = now;
        awaitedSince = now;
        if (goneAt.isPresent()) {
            goneAt = OptionalLong.of(now);
        }
    }

    void fenced(long now, long memory) {
        fencings.add(now);
        while (now - fencings.peek() > memory) {
            fencings.remove();
        }
    }

    /**
     * Returns since when the broker has had no problems: since it opened its stream, or since it
     * was last fenced.
     */
    long unbrokenSince() {
        return fencings.isEmpty() ? openedAt : Math.max(openedAt, fencings.getLast());
    }

    int fencingsSince(long then) {
        return (int) fencings.stream().filter(at -> at - then >= 0).count();
    }

    long brokerEpoch() {
        return brokerEpoch;
    }

    long lastContact() {
        return lastContact;
    }

    /** Returns whether the broker has an open stream. */
    boolean isOpen() {
        return open;
    }

    OptionalLong brokenAt() {
        return brokenAt;
    }

    OptionalLong goneAt() {
        return goneAt;
    }

    MetadataVersion applied() {
        return applied;
    }

    boolean isBehindSince(long then) {
        return applied.index() < awaitedIndex && awaitedSince - then <= 0;
    }

    Set<Integer> unreachable() {
        return unreachable;
    }
}
