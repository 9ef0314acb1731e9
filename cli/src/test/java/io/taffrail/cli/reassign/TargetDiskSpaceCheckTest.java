// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.DirectoryDescription;
import io.taffrail.client.admin.ReassignmentStatus;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class TargetDiskSpaceCheckTest {
    private static final long MB = 1_000_000;

    private static DirectoryDescription disk(long total, long free, long reserve) {
        return new DirectoryDescription(
                "id",
                "data",
                DirectoryDescription.State.ONLINE,
                total * MB,
                free * MB,
                reserve * MB,
                0,
                0);
    }

    @Test
    void aCopyMustLeaveTheReserveAndTheHeadroom() {
        assertThat(TargetDiskSpaceCheck.warning(2, disk(100, 90, 20), List.of(), 60 * MB))
                .isEmpty();
        assertThat(
                        TargetDiskSpaceCheck.warning(2, disk(100, 90, 20), List.of(), 61 * MB)
                                .orElseThrow())
                .startsWith("the disk of broker 2 has room for 60.0 MB of 61.0 MB");
    }

    @Test
    void anUnmeasuredDiskCausesNoWarning() {
        assertThat(TargetDiskSpaceCheck.warning(2, disk(0, 0, 0), List.of(), MB)).isEmpty();
    }

    @Test
    void copiesInProgressTakeRoomOnTheirTarget() {
        List<ReassignmentStatus> running =
                List.of(
                        new ReassignmentStatus(
                                PartitionRef.of("t", 0),
                                List.of(1, 2),
                                List.of(2),
                                List.of(),
                                OptionalLong.empty(),
                                OptionalLong.of(0),
                                OptionalLong.of(25 * MB)));

        assertThat(
                        TargetDiskSpaceCheck.warning(2, disk(100, 90, 20), running, 60 * MB)
                                .orElseThrow())
                .contains("room for 35.0 MB");
        assertThat(TargetDiskSpaceCheck.warning(3, disk(100, 90, 20), running, 60 * MB)).isEmpty();
    }
}
