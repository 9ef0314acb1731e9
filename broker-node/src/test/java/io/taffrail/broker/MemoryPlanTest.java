// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class MemoryPlanTest {
    private static final long MIB = 1 << 20;

    static List<MemoryPlan> plans() {
        List<MemoryPlan> plans = new ArrayList<>();
        for (long heapMib : new long[] {32, 128, 247, 512, 1 << 10, 8 << 10, 1 << 20}) {
            long heap = heapMib * MIB;
            for (long direct : new long[] {heap / 4, heap, 4 * heap}) {
                plans.add(new MemoryPlan(heap, direct));
            }
        }
        return plans;
    }

    @ParameterizedTest
    @MethodSource("plans")
    void limitsWithoutConnectionsLeaveAnEighthOfTheHeap(MemoryPlan plan) {
        assertThat(heapWithoutConnections(plan)).isLessThan(plan.heapBytes() / 8 * 7);
    }

    /** Records a weakness, so that it does not grow unnoticed: the limits overcommit the heap. */
    @ParameterizedTest
    @CsvSource({"32, 148", "128, 148", "1024, 144", "8192, 141", "1048576, 140"})
    void limitsWithConnectionsExceedTheHeap(long heapMib, long percent) {
        MemoryPlan plan = new MemoryPlan(heapMib * MIB, heapMib * MIB);

        long sum = heapWithoutConnections(plan) + plan.connectionBytes();

        assertThat(100 * sum / plan.heapBytes()).isEqualTo(percent);
    }

    /** Takes no sum, because fetch responses also count for their connections. */
    @ParameterizedTest
    @MethodSource("plans")
    void clientsLeaveAQuarterOfTheDirectMemory(MemoryPlan plan) {
        assertThat(Math.max(plan.connectionBytes(), plan.fetchBufferBytes()))
                .isLessThan(plan.scarceDirectBytes());
        assertThat(plan.scarceDirectBytes()).isLessThanOrEqualTo(plan.directBytes() / 4 * 3);
    }

    @Test
    void connectionsFollowTheSmallerMemory() {
        assertThat(new MemoryPlan(64 * MIB, 512 * MIB).connectionBytes()).isEqualTo(40 * MIB);
        assertThat(new MemoryPlan(512 * MIB, 64 * MIB).connectionBytes()).isEqualTo(40 * MIB);
    }

    @Test
    void smallHeapShrinksBuffersButAdmitsTheLookupsOfOneCall() {
        MemoryPlan plan = new MemoryPlan(64 * MIB, 64 * MIB);

        assertThat(plan.tailBytes()).isEqualTo(MIB);
        assertThat(plan.maxWaitingTokens()).isEqualTo(128);
        assertThat(plan.maxWaitingLookups()).isEqualTo(10_000);
    }

    @Test
    void unlimitedHeapOverflowsNoLimit() {
        MemoryPlan plan = new MemoryPlan(Long.MAX_VALUE, Long.MAX_VALUE);

        assertThat(plan.tailBytes()).isEqualTo(8 * MIB);
        assertThat(plan.maxWaitingTokens()).isEqualTo(1_000);
        assertThat(plan.maxDecompressedBytes()).isEqualTo(Integer.MAX_VALUE);
        assertThat(plan.connectionBytes()).isGreaterThan(Long.MAX_VALUE / 2);
    }

    @Test
    void onlyThePlanAsksTheJvmForItsMemory() throws IOException {
        assertThat(sourcesWith("maxMemory|maxDirectMemory|ProducerLimit(\\.|::)auto"))
                .containsExactly("MemoryPlan.java");
    }

    @Test
    void onlyTheConfigurationCreatesAPlan() throws IOException {
        assertThat(sourcesWith("MemoryPlan(\\.|::)ofThisProcess|new MemoryPlan"))
                .containsExactlyInAnyOrder("MemoryPlan.java", "NodeConfig.java");
    }

    private static long heapWithoutConnections(MemoryPlan plan) {
        return MemoryPage.sum(new MemoryPage(plan).allParts());
    }

    private static List<String> sourcesWith(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> names = new ArrayList<>();
        try (Stream<Path> tree = Files.walk(Path.of("src", "main", "java"))) {
            for (Path file : tree.filter(path -> path.toString().endsWith(".java")).toList()) {
                if (pattern.matcher(Files.readString(file)).find()) {
                    names.add(file.getFileName().toString());
                }
            }
        }
        return names;
    }
}
