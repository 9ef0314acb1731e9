// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.internal.v1.ClockMedians;
import io.taffrail.api.internal.v1.LeftOutTime;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * System clocks of the brokers, as their heartbeats report them. Each broker learns the medians, so
 * that one wrong clock is outvoted (P16). The controller's own clock has no vote: it only makes
 * reports of different moments comparable. Belongs to the controller's thread.
 */
final class BrokerClocks {
    private static final long TOLERANCE_MS = Duration.ofSeconds(10).toMillis();

    /** Time in which reports from before a step of the controller's clock may still arrive. */
    private static final long SETTLE_NANOS = Duration.ofSeconds(1).toNanos();

    private final Clock clock;

    /** Lead of each broker's clock over the controller's. */
    private final Map<Integer, Long> leadsMs = new HashMap<>();

    /** Brokers whose clocks were last seen wrong. Only the others vote while they are fenced. */
    private final Set<Integer> outvoted = new HashSet<>();

    private final Map<Integer, LeftOutTime> leftOut = new HashMap<>();

    private long courseMs;
    private long countsFromNanos;

    BrokerClocks(Clock clock) {
        this.clock = clock;
        this.courseMs = presentCourseMs();
        this.countsFromNanos = clock.nanoTime();
    }

    /** Forgets the reports of an earlier term. */
    void clear() {
        leftOut.clear();
        outvoted.clear();
        leadsMs.clear();
    }

    void report(int brokerId, long wallMs) {
        forgetAfterStep();
        if (clock.nanoTime() - countsFromNanos >= 0) {
            leadsMs.put(brokerId, wallMs - clock.wallMs());
        }
    }

    void report(int brokerId, LeftOutTime time) {
        leftOut.put(brokerId, time);
    }

    private LeftOutTime mergedLeftOut(MetadataImage image) {
        leftOut.keySet().removeIf(id -> image.broker(id).isEmpty());
        return leftOut.values().stream()
                .filter(each -> each.getTotalMs() > 0)
                .reduce((first, second) ->
                        LeftOutTime.newBuilder()
                                .setTotalMs(Math.max(first.getTotalMs(), second.getTotalMs()))
                                .setAgeMs(Math.min(first.getAgeMs(), second.getAgeMs()))
                                .build())
                .orElse(LeftOutTime.getDefaultInstance());
    }

    /** Returns the medians for a broker, or empty while a live broker has not reported. */
    Optional<ClockMedians> mediansFor(int brokerId, MetadataImage image) {
        List<Long> leads = new ArrayList<>();
        for (BrokerEntry broker : image.brokers()) {
            Long lead = leadsMs.get(broker.brokerId());
            boolean mustVote = !broker.fenced() || broker.brokerId() == brokerId;
            if (lead == null && mustVote) {
                return Optional.empty();
            } else if (lead != null && (mustVote || !outvoted.contains(broker.brokerId()))) {
                leads.add(lead);
            }
        }
        if (leads.size() == 1 && image.brokers().size() > 2) {
            return Optional.empty(); // it would confirm a clock that the others have outvoted
        }
        Collections.sort(leads);
        long own = leadsMs.get(brokerId);
        long lower = leads.get((leads.size() - 1) / 2) - own;
        long upper = leads.get(leads.size() / 2) - own;
        if (lower > TOLERANCE_MS || upper < -TOLERANCE_MS) {
            outvoted.add(brokerId);
        } else {
            outvoted.remove(brokerId);
        }
        return Optional.of(
                ClockMedians.newBuilder()
                        .setLowerLeadMs(lower)
                        .setUpperLeadMs(upper)
                        .setLeftOut(mergedLeftOut(image))
                        .build());
    }

    /** Reports from before and after a step of the controller's clock cannot be compared. */
    private void forgetAfterStep() {
        long present = presentCourseMs();
        if (Math.abs(present - courseMs) > TOLERANCE_MS) {
            courseMs = present;
            countsFromNanos = clock.nanoTime() + SETTLE_NANOS;
            leadsMs.clear();
        }
    }

    private long presentCourseMs() {
        return clock.wallMs() - clock.nanoTime() / 1_000_000;
    }
}
