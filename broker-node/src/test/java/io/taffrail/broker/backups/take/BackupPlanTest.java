// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.api.internal.v1.BackupPiece;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupPlanTest {
    private static final int KIB = 1 << 10;
    private static final int LARGE = 8 << 20;
    private static final BackupPlan.Unfit FIT =
            new BackupPlan.Unfit(Set.of(), Set.of(), Long.MIN_VALUE);

    private final BackupPlan plan = new BackupPlan();

    /** Returns a piece of a log whose records have one byte each. */
    private static BackupPiece piece(long fromOffset, int bytes) {
        return BackupPiece.newBuilder()
                .setObject(BackupObjectName.newBuilder().setAttempt(fromOffset))
                .setFromOffset(fromOffset)
                .setEndOffset(fromOffset + bytes)
                .setBytes(bytes)
                .setObjectBytes(bytes)
                .build();
    }

    private static BackupPlan.Source log(long startOffset, long endOffset, int epoch) {
        return new BackupPlan.Source(
                startOffset,
                endOffset,
                0,
                false,
                offset -> OptionalInt.of(epoch),
                offset -> endOffset - offset);
    }

    private static BackupPlan.Source table(long horizon, long bytes) {
        return new BackupPlan.Source(
                0, 2L * LARGE, horizon, true, offset -> OptionalInt.of(0), offset -> bytes);
    }

    private List<BackupPiece> continued(List<BackupPiece> pieces, BackupPlan.Source log) {
        return plan.continued(new BackupPlan.Earlier(pieces, 0), log, FIT, 0);
    }

    @Test
    void aQuietLogIsNotCopiedAgain() {
        List<BackupPiece> pieces = List.of(piece(0, 10));

        assertThat(continued(pieces, log(0, 10, 0))).isEqualTo(pieces);
        assertThat(continued(pieces, log(0, 11, 0))).isEmpty();
    }

    @Test
    void onlyPiecesOfThePresentHistoryAndRangeAreContinued() {
        List<BackupPiece> pieces = List.of(piece(0, LARGE), piece(LARGE, LARGE));

        assertThat(continued(pieces, log(0, 2L * LARGE, 1))).isEmpty();
        assertThat(continued(pieces, log(LARGE, 2L * LARGE, 0))).containsExactly(pieces.get(1));
        assertThat(continued(pieces, log(0, LARGE + 1, 0))).containsExactly(pieces.get(0));
        assertThat(continued(pieces.subList(1, 2), log(0, 2L * LARGE, 0))).isEmpty();
    }

    @Test
    void theCopyGoesOnFromAMissingObject() {
        List<BackupPiece> pieces =
                List.of(piece(0, LARGE), piece(LARGE, LARGE), piece(2L * LARGE, LARGE));
        BackupPlan.Unfit unfit =
                new BackupPlan.Unfit(Set.of(pieces.get(1).getObject()), Set.of(), Long.MIN_VALUE);

        assertThat(
                        plan.continued(
                                new BackupPlan.Earlier(pieces, 0), log(0, 3L * LARGE, 0), unfit, 0))
                .containsExactly(pieces.get(0));
    }

    @Test
    void aTableIsCopiedAnewWhenTombstonesAreLostOrItsCopyIsLargeOrOld() {
        List<BackupPiece> pieces = List.of(piece(0, LARGE));

        assertThat(continued(pieces, table(LARGE, LARGE))).isEqualTo(pieces);
        assertThat(continued(pieces, table(LARGE + 1, LARGE))).isEmpty();
        assertThat(continued(pieces, table(0, LARGE / 3))).isEmpty();
        assertThat(
                        plan.continued(
                                new BackupPlan.Earlier(pieces, 0),
                                table(0, LARGE),
                                FIT,
                                Duration.ofDays(31).toMillis()))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {70 * KIB, 100 * KIB, 900 * KIB})
    void aLogThatGrowsSlowlyHasFewPiecesAndFewCopiesOfEachByte(int step) {
        List<BackupPiece> pieces = new ArrayList<>();
        long copied = 0;
        long end = 0;
        for (int point = 0; point < 1_000; point++) {
            end += step;
            pieces = new ArrayList<>(continued(pieces, log(0, end, 0)));
            long from = pieces.isEmpty() ? 0 : pieces.get(pieces.size() - 1).getEndOffset();
            pieces.add(piece(from, Math.toIntExact(end - from)));
            copied += end - from;
        }

        assertThat(copied).isLessThanOrEqualTo(5 * end);
        assertThat(pieces).hasSizeLessThan((int) (end / (LARGE / 2)) + 12);
    }

    @Test
    void aQuietLogLeavesASharedObjectWhenATopicIsDeletedOrAfterAMonth() {
        List<BackupPiece> pieces =
                List.of(piece(0, LARGE), piece(LARGE, 10).toBuilder().setObjectBytes(20).build());
        BackupPlan.Earlier earlier = new BackupPlan.Earlier(pieces, 0);
        BackupPlan.Source log = log(0, LARGE + 10, 0);

        assertThat(plan.continued(earlier, log, FIT, 0)).isEqualTo(pieces);
        assertThat(plan.continued(earlier, log, unfit(false, 7, 6), 0)).isEqualTo(pieces);
        assertThat(List.of(unfit(true, 7, 0), unfit(false, 7, 8), unfit(false, 365, 31)))
                .allSatisfy(unfit ->
                        assertThat(plan.continued(earlier, log, unfit, 0))
                                .containsExactly(pieces.get(0)));
    }

    private static BackupPlan.Unfit unfit(boolean hasLostTopic, int retentionDays, int day) {
        return new BackupPlan.Unfit(
                Set.of(),
                Set.of(),
                BackupPlan.sharedUntilMs(
                        hasLostTopic,
                        Duration.ofDays(retentionDays),
                        Duration.ofDays(day).toMillis()));
    }

    @Test
    void theHoldGrowsUpToItsLimit() {
        assertThat(
                        IntStream.of(0, 1, 4, 99)
                                .mapToObj(overruns -> plan.holdLimit(overruns).toMillis()))
                .containsExactly(100L, 200L, 1_600L, 1_600L);
    }

    @Test
    void failingCopiesEndUpNoMoreFrequentThanPoints() {
        assertThat(
                        IntStream.of(1, 3, 99)
                                .mapToObj(failures ->
                                        BackupPlan.pauseAfter(failures, Duration.ofMinutes(5))
                                                .toSeconds()))
                .containsExactly(1L, 7L, 300L);
    }
}
