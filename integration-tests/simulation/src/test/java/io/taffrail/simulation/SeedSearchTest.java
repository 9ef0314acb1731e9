// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.simulation.planted.PlantedBug;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SeedSearchTest {
    private final List<Long> tried = new ArrayList<>();

    private long search(long finding) {
        return SeedSearch.require(
                PlantedBug.NO_TRUNCATION, 3, seed -> tried.add(seed) && seed == finding);
    }

    @Test
    void theSearchStopsAtTheFirstFinding() {
        assertThat(search(2)).isEqualTo(2);
        assertThat(tried).containsExactly(1L, 2L);
    }

    @Test
    void theSearchFailsIfABugEscapes() {
        assertThatThrownBy(() -> search(4))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("NO_TRUNCATION");
        assertThat(tried).containsExactly(1L, 2L, 3L);
    }
}
