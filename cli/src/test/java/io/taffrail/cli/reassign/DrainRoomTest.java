// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.admin.DirectoryDescription;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DrainRoomTest {
    private static DirectoryDescription disk(long total, long free, long logs) {
        return new DirectoryDescription(
                "", "", DirectoryDescription.State.ONLINE, total, free, 100, logs, 1);
    }

    @Test
    void operatorLearnsOnlyOfTheBrokerThatMayFillUp() {
        Map<Integer, DirectoryDescription> disks =
                Map.of(
                        0,
                        disk(999, 0, 600),
                        1,
                        disk(999, 500, 0),
                        2,
                        disk(999, 499, 0),
                        3,
                        disk(0, 0, 0));
        assertThat(DrainRoom.warnings(0, disks))
                .singleElement()
                .asString()
                .startsWith("broker 2 has room for 0.4 kB");
        assertThat(DrainRoom.warnings(7, disks)).isEmpty();
    }
}
