// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RecoveryPointDeletionTest {
    @Test
    void theNewestAndYoungerPointsStay() {
        assertThat(RecoveryPointDeletion.countBefore(List.of(1L, 2L, 3L, 4L), 3)).isEqualTo(2);
        assertThat(RecoveryPointDeletion.countBefore(List.of(1L, 2L), 9)).isOne();
        assertThat(RecoveryPointDeletion.countBefore(List.of(), 9)).isZero();
    }

    @Test
    void aPointFromAWrongClockHidesNoOldOne() {
        assertThat(RecoveryPointDeletion.countBefore(List.of(1L, 900L, 3L, 4L, 5L), 4))
                .isEqualTo(3);
    }

    @Test
    void aNewestPointFromAClockThatIsBehindDeletesNoYoungOne() {
        assertThat(RecoveryPointDeletion.countBefore(List.of(500L, 700L, 800L, 1L), 600)).isOne();
    }
}
