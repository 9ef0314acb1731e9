// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.MemoryPlan;
import org.junit.jupiter.api.Test;

class FetchLimitsTest {
    private static final long MIB = 1 << 20;

    @Test
    void responsesMayHoldHalfOfTheDirectMemory() {
        FetchLimits asked = FetchLimits.DEFAULT;
        assertThat(asked.heldBytes()).isEqualTo(256 * MIB);
        assertThat(asked.within(new MemoryPlan(1 << 30, 256 * MIB)).heldBytes())
                .isEqualTo(128 * MIB);
        assertThat(asked.within(new MemoryPlan(1 << 30, 512 * MIB))).isEqualTo(asked);
        assertThat(asked.within(new MemoryPlan(1 << 30, 1 << 30))).isEqualTo(asked);
    }
}
