// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.BackupCommand;
import io.taffrail.model.tier.BackupChange;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.RecoveryPointRetentionTerms;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TieredStorageMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Times are minutes, and the number of a point is the minute in which it was really taken. */
class RecoveryPointRetentionTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID FORMER = new UUID(2, 2);
    private static final long MS = 60_000;
    private static final long HOUR = 60;
    private static final long DAY = 24 * HOUR;
    private static final long WEEK = 7 * DAY;

    private BackupSettings settings =
            new BackupSettings(Optional.of(Duration.ofDays(1)), Duration.ofDays(7), true);
    private TieredStorageMetadata tiers = TieredStorageMetadata.EMPTY;

    private void apply(BackupChange change) {
        tiers = tiers.apply(new TierChange.BackupChanged(change));
    }

    private void take(
            UUID cluster, long minute, long clockError, long retention, boolean isRequested) {
        apply(
                new Kept(
                        new BackupPoint(cluster, minute, (minute + clockError) * MS),
                        minute * MS,
                        Optional.of(
                                new RecoveryPointRetentionTerms(
                                        retention * MS, minute * MS, isRequested))));
    }

    private void take(long... minutes) {
        for (long minute : minutes) {
            take(CLUSTER, minute, 0, WEEK, false);
        }
    }

    private Optional<BackupCommand> nextAt(long minute) {
        BackupMetadata backups = tiers.backups();
        return new BackupPlan()
                .expiry(backups, CLUSTER, settings, (minute - backups.points().lastKey()) * MS);
    }

    /** Carries out all commands, and returns the points that are left. */
    private Set<Long> keptAt(long minute) {
        for (Optional<BackupCommand> next = nextAt(minute);
                next.isPresent();
                next = nextAt(minute)) {
            if (next.get().hasThin()) {
                Kept kept = tiers.backups().points().get(next.get().getThin().getKeptNumber());
                apply(
                        new Kept(
                                kept.point(),
                                kept.beganMs(),
                                kept.terms(),
                                next.get().getThin().getFromNumber()));
            } else {
                assertThat(next.get().hasExpireBelow()).isTrue();
                apply(new BackupChange.ExpiredBelow(next.get().getExpireBelow()));
            }
        }
        return tiers.backups().points().keySet();
    }

    @Test
    void aPointStaysUntilItsSuccessorIsOneRetentionOldAndTheNewestAlways() {
        take(0, WEEK);

        assertThat(keptAt(2 * WEEK - 1)).containsExactly(0L, WEEK);
        assertThat(keptAt(2 * WEEK)).containsExactly(WEEK);
        assertThat(keptAt(100 * WEEK)).containsExactly(WEEK);
    }

    @Test
    void theClusterCanGoBackToEachHourOfTheWeekAndEachPointOfTheDay() {
        long now = 0;
        for (; now < 10 * DAY; now += 5) {
            take(now);
            var _ = keptAt(now);
        }

        Set<Long> kept = keptAt(now);
        for (long hour = now - WEEK; hour <= now; hour += HOUR) {
            assertThat(kept).contains(hour - 5);
        }
        for (long minute = now - DAY; minute < now; minute += 5) {
            assertThat(kept).contains(minute);
        }
        assertThat(kept).hasSize(6 * 24 + 24 * 12 + 1);
    }

    @Test
    void aRequestedPointIsNotThinnedOut() {
        take(0, 5, 20, 25, 2 * DAY);
        take(CLUSTER, 10, 0, WEEK, true);

        assertThat(keptAt(2 * DAY)).containsExactly(10L, 25L, 2 * DAY);
    }

    @Test
    void theTimesOfPointsDecideNoExpiry() {
        take(0);
        take(CLUSTER, DAY, 400 * DAY, WEEK, false);
        take(CLUSTER, 2 * DAY, -400 * DAY, WEEK, false);
        take(3 * DAY);

        assertThat(keptAt(WEEK + DAY - 1)).hasSize(4);
        assertThat(keptAt(WEEK + 2 * DAY - 1)).containsExactly(DAY, 2 * DAY, 3 * DAY);
        assertThat(keptAt(WEEK + 3 * DAY)).containsExactly(3 * DAY);
    }

    @Test
    void aShorterRetentionSparesExistingPointsAndALongerOneKeepsThem() {
        settings = new BackupSettings(Optional.empty(), Duration.ofSeconds(1), true);
        take(0, DAY);
        take(CLUSTER, 2 * DAY, 0, 1, false);
        take(CLUSTER, 3 * DAY, 0, 1, false);
        assertThat(keptAt(WEEK)).hasSize(4);

        take(CLUSTER, WEEK, 0, 4 * WEEK, false);

        assertThat(keptAt(4 * WEEK)).hasSize(5);
    }

    @Test
    void oneBrokerOfThreeCannotChangeTheRetention() {
        assertThat(RecoveryPointRetention.agreedMs(List.of(1L, 7L, 7L))).isEqualTo(7);
        assertThat(RecoveryPointRetention.agreedMs(List.of(9L, 7L, 7L))).isEqualTo(7);
        assertThat(RecoveryPointRetention.agreedMs(List.of(7L, 1L))).isEqualTo(7);
    }

    @Test
    void tooManyPointsThinOutEarlyInsteadOfExpiring() {
        for (long minute = 0; minute <= BackupMetadata.MAX_POINTS; minute++) {
            take(CLUSTER, minute, 0, WEEK, true);
        }

        assertThat(keptAt(BackupMetadata.MAX_POINTS))
                .hasSize(BackupMetadata.MAX_POINTS + 1 - 59)
                .contains(59L);
    }

    @Test
    void betweenPointsWithoutTermsAJumpOfTheClockCountsAsOneInterval() {
        for (long minute : new long[] {0, DAY, 2 * DAY}) {
            long timeMs = (minute == 2 * DAY ? 400 * DAY : minute) * MS;
            apply(new Kept(new BackupPoint(CLUSTER, minute, timeMs), timeMs, Optional.empty()));
        }

        assertThat(keptAt(WEEK + DAY - 1)).hasSize(3);
        assertThat(keptAt(WEEK + DAY)).containsExactly(DAY, 2 * DAY);
    }

    @Test
    void thePointsFromBeforeARecoveryExpireTogether() {
        take(FORMER, 0, 0, WEEK, false);
        take(FORMER, 5, 0, WEEK, false);
        assertThat(keptAt(2 * WEEK)).hasSize(2);

        take(2 * WEEK);

        assertThat(keptAt(3 * WEEK - 1)).hasSize(3);
        assertThat(keptAt(3 * WEEK)).containsExactly(2 * WEEK);
    }

    @Test
    void aRestoredPointStaysUntilTheFirstPointAfterItIsOneRetentionOld() {
        take(0);
        apply(
                new BackupChange.Origin(
                        new BackupPoint(FORMER, 1, 1),
                        0,
                        false,
                        OptionalLong.of(WEEK * MS),
                        false));
        assertThat(nextAt(3 * WEEK)).isEmpty();

        take(3 * WEEK);

        assertThat(nextAt(4 * WEEK - 1)).isEmpty();
        assertThat(nextAt(4 * WEEK).orElseThrow().getReleaseOrigin()).isTrue();
    }
}
