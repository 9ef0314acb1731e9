// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.kafka.memory.GatewayByteBudget;
import io.taffrail.kafka.memory.GatewayMemoryPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class GatewayBudgetsTest {
    private final GatewayMemoryPlan memory = new GatewayMemoryPlan(256 << 20);
    private double connections;
    private double members;
    private final GatewayBudgets budgets =
            new GatewayBudgets(memory, () -> connections, () -> members);

    private List<String> warningsAt(int minute, double use) {
        connections = use;
        return budgets.takeWarnings(Duration.ofMinutes(minute).toNanos());
    }

    @Test
    void theGatewayWarnsFromFourFifthsAndThenPauses() {
        assertThat(warningsAt(0, 0.79)).isEmpty();
        assertThat(warningsAt(0, 0.8))
                .singleElement()
                .asString()
                .contains("80 % of the budget kafka_connections", "heap");
        assertThat(warningsAt(1, 0)).isEmpty();
        assertThat(warningsAt(9, 1)).isEmpty();
        assertThat(warningsAt(10, 1)).hasSize(1);
    }

    @Test
    void everyBudgetWarnsAndIsInTheManual() throws IOException {
        String page = Files.readString(Path.of("..", "docs/reference/limits.md"));
        members = 1;
        for (GatewayByteBudget budget :
                List.of(memory.requests(), memory.messages(), memory.fetched())) {
            assertThat(budget.tryTake(budget.limitBytes())).isTrue();
        }

        assertThat(warningsAt(0, 1))
                .map(warning -> warning.replaceAll(".* budget (\\w+) .*", "| `$1` |"))
                .hasSize(5)
                .doesNotHaveDuplicates()
                .allMatch(page::contains);
    }
}
