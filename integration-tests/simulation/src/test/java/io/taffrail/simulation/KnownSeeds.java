// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * File with one seed for each planted bug that finds it. A change to the product can alter the runs
 * and make a seed stale. The search for another one takes minutes, so only the soak does it. For
 * one thread.
 */
public final class KnownSeeds {
    private final Path file;
    private final boolean searches;

    KnownSeeds(Path file, boolean searches) {
        this.file = file;
        this.searches = searches;
    }

    public static KnownSeeds ofThisBuild() {
        return new KnownSeeds(
                Path.of("known-seeds.txt"), "soak".equals(System.getProperty("suite")));
    }

    /**
     * Returns a seed that finds the bug. If the known one is stale, skips the test. The soak
     * instead stores another of the candidates, and fails if none finds the bug.
     */
    public long require(Enum<?> bug, LongStream candidates, LongPredicate finds)
            throws IOException {
        String name = bug.getDeclaringClass().getSimpleName() + "." + bug.name();
        Map<String, Long> seeds = read();
        Long known = seeds.get(name);
        if (known != null && finds.test(known)) {
            return known;
        }
        assumeTrue(searches, "the seed of " + name + " is stale: .ci/soak searches for another");
        OptionalLong found = candidates.filter(finds).findFirst();
        assertThat(found).describedAs("seed that finds %s", name).isPresent();
        seeds.put(name, found.getAsLong());
        Files.write(
                file,
                seeds.entrySet().stream()
                        .map(each -> each.getKey() + " " + each.getValue())
                        .toList());
        return found.getAsLong();
    }

    private Map<String, Long> read() throws IOException {
        Map<String, Long> seeds = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            String[] words = line.split(" ", -1);
            seeds.put(words[0], Long.valueOf(words[1]));
        }
        return seeds;
    }
}
