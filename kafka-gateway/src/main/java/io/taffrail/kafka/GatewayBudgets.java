// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.taffrail.kafka.memory.GatewayMemoryPlan;
import io.taffrail.model.BudgetWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;

/**
 * Watches the limits that all clients of a Kafka gateway share, such as connections and memory, and
 * warns before one is reached. Thread-safe.
 */
final class GatewayBudgets {
    private record Watched(String name, String remedy, BudgetWarning warning, DoubleSupplier use) {}

    /** Budgets that refuse. Clients wait for the others, which is usual under load. */
    private static final Set<String> REFUSING =
            Set.of("kafka_connections", "kafka_partitions", "kafka_members");

    private final List<Watched> budgets;

    /** Creates the budgets. Each supplier returns the used part, without blocking. */
    GatewayBudgets(GatewayMemoryPlan memory, DoubleSupplier connections, DoubleSupplier members) {
        budgets =
                List.of(
                        watched(
                                "kafka_connections",
                                "let programs share their clients",
                                connections),
                        watched(
                                "kafka_partitions",
                                "let consumers read fewer partitions",
                                memory.slots()::use),
                        watched("kafka_members", "stop members", members),
                        watched("kafka_requests", "send smaller requests", memory.requests()::use),
                        watched(
                                "kafka_messages",
                                "stop clients that do not read their responses",
                                memory.messages()::use),
                        watched(
                                "kafka_records",
                                "stop consumers that do not poll",
                                memory.fetched()::use));
    }

    private static Watched watched(String budget, String remedy, DoubleSupplier use) {
        String whole = remedy + ", add a gateway, or raise its heap";
        return new Watched(budget, whole, new BudgetWarning(budget, whole), use);
    }

    /** Returns the budgets that refuse clients now, with their remedies. */
    Map<String, String> spent() {
        return budgets.stream()
                .filter(each ->
                        REFUSING.contains(each.name)
                                && each.use.getAsDouble() >= BudgetWarning.SPENT_AT)
                .collect(
                        Collectors.toMap(
                                Watched::name, Watched::remedy, (one, same) -> one, TreeMap::new));
    }

    /** Returns the lines for the log that are due. */
    List<String> takeWarnings(long nowNanos) {
        List<String> warnings = new ArrayList<>();
        for (Watched each : budgets) {
            each.warning().take(each.use().getAsDouble(), nowNanos).ifPresent(warnings::add);
        }
        return warnings;
    }
}
