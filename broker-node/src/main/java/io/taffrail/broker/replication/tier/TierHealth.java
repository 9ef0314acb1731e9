// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.model.Clock;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.read.NotLoadedException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Problems of a broker with the object store, for operators (S11). Thread-safe. */
public final class TierHealth {
    /** Upload lag from which operators hear of it: the age at which a segment closes by default. */
    private static final Duration NOTED_LAG = Duration.ofMinutes(15);

    private static final Duration READS_FORGOTTEN = Duration.ofSeconds(30);

    /** Longest time between two failed reads of a series. It is above the deadline of a request. */
    private static final Duration READS_APART = Duration.ofMinutes(1);

    /**
     * Missing or damaged object that a reader has met.
     *
     * @param download request that fails until the object is put back
     */
    record Damage(long offset, String message, NotLoadedException.Download<?> download) {}

    private final int brokerId;
    private final Supplier<List<TierLeadership>> leaders;
    private final FailureStreak checks;
    private final FailureStreak reads;
    private final FailureStreak retirements;
    private final Map<ReplicaTier, Damage> damaged =
            Collections.synchronizedMap(new LinkedHashMap<>());
    private final LongAdder damageCount = new LongAdder();
    private volatile List<TierId> kept = List.of();

    TierHealth(int brokerId, Supplier<List<TierLeadership>> leaders, Clock clock) {
        this.brokerId = brokerId;
        this.leaders = leaders;
        this.checks = new FailureStreak(clock);
        this.reads = new FailureStreak(clock);
        this.retirements = new FailureStreak(clock);
    }

    /** Returns the results of the regular looks for the store's marker. */
    FailureStreak checks() {
        return checks;
    }

    /** Returns the results of the deletions of former tiers. */
    FailureStreak retirements() {
        return retirements;
    }

    void onReadFailed(String why) {
        reads.forgetAfter(READS_APART);
        reads.failed(why);
    }

    void onDownloaded() {
        reads.succeeded();
    }

    /** Forgets the damage that an operator has repaired. Blocks. */
    void lookAtDamageAgain() {
        Map<ReplicaTier, Damage> known;
        synchronized (damaged) {
            known = new LinkedHashMap<>(damaged);
        }
        known.forEach((tier, damage) -> {
            try {
                var _ = damage.download.run();
                damaged.remove(tier, damage);
            } catch (IOException e) {
                // It stays a problem.
            }
        });
    }

    /** Notes damage that a reader has met. Returns whether it is the partition's first. */
    boolean onDamage(ReplicaTier tier, Damage damage) {
        damageCount.increment();
        return damaged.put(tier, damage) == null;
    }

    void forget(ReplicaTier tier) {
        damaged.remove(tier);
    }

    /** Returns how often readers have met a missing or damaged object. */
    public long damageCount() {
        return damageCount.sum();
    }

    /** Returns whether no kind of request to the store has failed for a while. */
    public boolean isStoreAvailable() {
        return storeFailure().isEmpty();
    }

    /** Returns the last failure of a kind of request that has failed for a while. */
    Optional<String> storeFailure() {
        List<TierLeadership> all = leaders.get();
        return checks.lasting()
                .or(() -> all.stream().flatMap(each -> each.uploadFailure().stream()).findFirst())
                .or(() -> reads.lasting().filter(any -> reads.hasFailedWithin(READS_FORGOTTEN)))
                .or(retirements::lasting)
                .or(() ->
                        all.stream()
                                .flatMap(each -> each.cleanup().trouble().lasting().stream())
                                .findFirst());
    }

    /** Returns the highest upload lag of the partitions that this broker leads. */
    public Duration uploadLag() {
        return leaders.get().stream()
                .map(each -> each.progress().lag())
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /**
     * Returns the age of the oldest record that is not uploaded, in the partitions that this broker
     * leads.
     */
    public Duration pendingAge() {
        return leaders.get().stream()
                .map(TierLeadership::pendingAge)
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** Returns the problems, the most serious first. */
    public List<HealthProblem> problems() {
        List<HealthProblem> problems = new ArrayList<>();
        damage().ifPresent(problems::add);
        Duration lag = uploadLag();
        Optional<String> failure = storeFailure();
        if (failure.isPresent()) {
            problems.add(storeProblem(failure.get(), lag));
        } else if (lag.compareTo(NOTED_LAG) > 0) {
            problems.add(
                    HealthKind.TIER_UPLOADS_BEHIND.problem(
                            "the uploads of broker %d are %d s behind"
                                    .formatted(brokerId, lag.toSeconds()),
                            "only the brokers have these records, and their disks grow. The store may be slow, a transaction may be open, or tiering was just turned on. 'taffrail topic describe' shows the partitions"));
        }
        return problems;
    }

    /** Takes the retired tiers whose deletion has stopped (S7). */
    void onKept(List<TierId> tiers) {
        kept = tiers;
    }

    /** Returns notices of objects that stay, because somebody may have put them back. */
    public List<HealthProblem> notices() {
        List<HealthProblem> notices = new ArrayList<>();
        List<TierId> tiers = kept;
        if (!tiers.isEmpty()) {
            notices.add(
                    HealthKind.TIER_OBJECTS_KEPT.problem(
                            "the store keeps objects of the deleted tier %s%s"
                                    .formatted(
                                            tiers.get(0),
                                            tiers.size() == 1
                                                    ? ""
                                                    : " and of " + (tiers.size() - 1) + " more"),
                            "they were put back, or an upload arrived late. 'taffrail topic restore' restores them, and 'taffrail tier remove' deletes them"));
        }
        leaders.get().stream()
                .flatMap(leader ->
                        leader
                                .cleanup()
                                .returned()
                                .map(key -> returned(leader.tier(), key))
                                .stream())
                .findFirst()
                .ifPresent(notices::add);
        return notices;
    }

    private static HealthProblem returned(ReplicaTier tier, ObjectKey last) {
        return HealthKind.TIER_OBJECTS_KEPT.problem(
                "the store keeps deleted records of %s".formatted(tier.partition()),
                "they were put back, or an upload arrived late. This topic cannot read them: copy the backup to another place, and restore it in a second cluster. To let them go, delete "
                        + tier.objects().describe(last)
                        + " and those with lower names in the same folder. The topic needs the higher ones");
    }

    private HealthProblem storeProblem(String failure, Duration lag) {
        long waiting = leaders.get().stream().filter(each -> !each.isLeading()).count();
        return HealthKind.TIER_STORE_FAILING.problem(
                "broker %d cannot use the object store".formatted(brokerId)
                        + (lag.isZero()
                                ? ""
                                : ", and its oldest segment has waited %d s for its upload"
                                        .formatted(lag.toSeconds()))
                        + (waiting == 0
                                ? ""
                                : ", and %d of its partitions are offline until it can"
                                        .formatted(waiting)),
                failure
                        + ". Until this is corrected, readers of old records may wait, and disks may grow. The brokers keep all records that are not uploaded");
    }

    private Optional<HealthProblem> damage() {
        List<String> found = new ArrayList<>();
        synchronized (damaged) {
            damaged.entrySet()
                    .removeIf(each ->
                            each.getKey().state().logStartOffset() > each.getValue().offset);
            damaged.forEach((tier, damage) ->
                    found.add(
                            "%s at offset %d: %s"
                                    .formatted(tier.partition(), damage.offset, damage.message)));
        }
        for (TierLeadership leader : leaders.get()) {
            leader.cleanup().missing().stream()
                    .limit(1)
                    .forEach(key ->
                            found.add(
                                    leader.tier().partition()
                                            + ": "
                                            + leader.tier().objects().describe(key)
                                            + " is missing"));
        }
        return found.stream()
                .findFirst()
                .map(first ->
                        HealthKind.TIER_OBJECTS_DAMAGED.problem(
                                "broker %d has found missing or damaged objects in the store"
                                        .formatted(brokerId),
                                first
                                        + ". 'taffrail tier verify' shows all such offsets. Put the objects back from a copy of the store. If there is none, move the readers past these offsets with 'taffrail group reset': all other records stay readable. A queue needs 'taffrail topic trim --skip-backup --partition', which also deletes all older records"));
    }
}
