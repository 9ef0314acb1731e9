// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the sizes of partitions and disks that the decommissioning of brokers needs, for which
 * the active controller asks the brokers in turn. If figures stay missing, the moves go on without
 * them, because the targets still pause copies that do not fit. Runs on the controller's thread;
 * times in nanoseconds.
 */
final class DrainSurvey {
    private static final Logger log = LoggerFactory.getLogger(DrainSurvey.class);
    private static final long PATIENCE = Duration.ofSeconds(5).toNanos();
    private static final int ATTEMPTS = 10;

    private final SizeSource source;
    private Optional<CompletableFuture<MeasuredSizes>> question = Optional.empty();
    private long askedAt;
    private int turn;
    private long incomplete; // answers in a row
    private long unanswered; // questions in a row
    private volatile MeasuredSizes latest = MeasuredSizes.NONE;

    DrainSurvey(SizeSource source) {
        this.source = source;
    }

    /** Drops the open question and all figures. */
    void reset() {
        question.ifPresent(open -> open.cancel(false));
        question = Optional.empty();
        incomplete = 0;
        unanswered = 0;
        latest = MeasuredSizes.NONE;
    }

    boolean hasAnswer() {
        return question.filter(CompletableFuture::isDone).isPresent();
    }

    /** Returns the last figures that {@link #poll} has returned. Any thread. */
    MeasuredSizes latest() {
        return latest;
    }

    /**
     * Returns new figures, or empty while moves should wait for them. Asks if no question is open.
     */
    Optional<MeasuredSizes> poll(MetadataImage image, long now) {
        List<BrokerEntry> active = image.brokers().stream().filter(BrokerEntry::active).toList();
        List<PartitionEntry> leaving = leaving(image);
        if (active.isEmpty() || leaving.isEmpty()) {
            reset();
            return Optional.of(MeasuredSizes.NONE);
        }
        if (question.isEmpty()) {
            turn = (turn + 1) % active.size();
            askedAt = now;
            question = Optional.of(source.measure(active.get(turn), image));
        }
        if (!hasAnswer() && now - askedAt < PATIENCE) {
            return Optional.empty();
        }
        MeasuredSizes sizes = takeAnswer();
        boolean complete =
                active.stream().allMatch(each -> sizes.disks().containsKey(each.brokerId()))
                        && leaving.stream()
                                .allMatch(each ->
                                        each.leader().isEmpty() || sizes.of(each).isPresent());
        incomplete = complete ? 0 : incomplete + 1;
        unanswered = sizes.disks().isEmpty() ? unanswered + 1 : 0;
        if (incomplete == ATTEMPTS) {
            log.warn(
                    "the decommissioning continues although some sizes are unknown. The brokers {} have reported their free space. Check that all nodes reach each other",
                    sizes.disks().keySet());
        }
        if (!complete && (unanswered > 0 ? unanswered : incomplete) < ATTEMPTS) {
            return Optional.empty();
        }
        latest = sizes;
        return Optional.of(sizes);
    }

    private MeasuredSizes takeAnswer() {
        CompletableFuture<MeasuredSizes> answer = question.orElseThrow();
        question = Optional.empty();
        answer.cancel(false);
        return answer.exceptionally(
                        failure -> {
                            log.debug("a broker has not reported the sizes", failure);
                            return MeasuredSizes.NONE;
                        })
                .join();
    }

    private static List<PartitionEntry> leaving(MetadataImage image) {
        List<PartitionEntry> leaving = new ArrayList<>();
        for (BrokerEntry broker : image.brokers()) {
            if (broker.decommissioning()) {
                image.forEachPartition(each ->
                        each.replicaOn(broker.brokerId()).ifPresent(here -> leaving.add(each)));
            }
        }
        return leaving;
    }
}
