// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class SharedLimitMonitorTest {
    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final SharedLimitMonitor watch = new SharedLimitMonitor(registry);
    private double use;

    private List<String> warningsAt(double present) {
        use = present;
        assertThat(
                        registry.get("taffrail.budget.used.ratio")
                                .tag("budget", "groups")
                                .gauge()
                                .value())
                .isEqualTo(present);
        return watch.takeWarnings();
    }

    @Test
    void theNodeWarnsOnceEachTimeThatABudgetFills() {
        watch.add(SharedLimit.GROUPS, () -> use);

        assertThat(warningsAt(0.79)).isEmpty();
        assertThat(warningsAt(0.8))
                .singleElement()
                .asString()
                .contains("80 % of the budget groups", "groups.max.bytes");
        assertThat(warningsAt(0.75)).isEmpty();
        assertThat(warningsAt(1)).isEmpty();
        assertThat(warningsAt(0.5)).isEmpty();
        assertThat(warningsAt(0.9)).hasSize(1);
    }

    @Test
    void aSpentBudgetIsAProblemWithItsRemedy() {
        watch.add(SharedLimit.GROUPS, () -> use);
        use = 0.9;
        assertThat(watch.spent()).isEmpty();

        use = 0.99;
        assertThat(SharedLimitMonitor.problems(3, watch.spent()))
                .singleElement()
                .asString()
                .contains("budget_spent", "broker 3", "groups.max.bytes");
    }

    @Test
    void theManualListsEveryBudget() throws IOException {
        String page = Files.readString(Path.of("..", "docs/reference/limits.md"));

        assertThat(SharedLimit.values())
                .allMatch(budget -> page.contains("| `" + budget.label() + "` |"));
    }
}
