// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.DirectoryDescription;
import org.junit.jupiter.api.Test;

class TargetRoomTest {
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
        assertThat(TargetRoom.warning(2, disk(100, 90, 20), 60 * MB)).isEmpty();
        assertThat(TargetRoom.warning(2, disk(100, 90, 20), 61 * MB).orElseThrow())
                .startsWith("the disk of broker 2 has room for 60.0 MB of 61.0 MB");
    }

    @Test
    void anUnmeasuredDiskCausesNoWarning() {
        assertThat(TargetRoom.warning(2, disk(0, 0, 0), MB)).isEmpty();
    }
}
