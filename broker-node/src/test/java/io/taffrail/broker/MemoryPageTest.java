// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemoryPageTest {
    private static final Path PAGE = Path.of("..", "docs/reference/memory.md");
    private static final Path GENERATOR =
            Path.of("src/test/java/io/taffrail/broker/MemoryPage.java");
    private static final String WRITE = "taffrail.docs.write";

    @Test
    void pageHasTheNumbersOfThePlan() throws IOException {
        String text = new MemoryPage(new MemoryPlan(1 << 30, 1 << 30)).text();
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(PAGE, text);
        }

        assertThat(Files.readString(PAGE))
                .as(
                        "docs/reference/memory.md is out of date; to write it again: mvn test -pl broker-node -Dtest=MemoryPageTest -D%s=true",
                        WRITE)
                .isEqualTo(text);
    }

    /** Keeps a new limit from escaping the page and the sums. */
    @Test
    void pageUsesEveryLimitOfThePlan() throws IOException {
        List<String> calls =
                Stream.of(MemoryPlan.class.getDeclaredMethods())
                        .filter(method -> method.getModifiers() == Modifier.PUBLIC)
                        .filter(method -> !method.getName().equals("directBytes"))
                        .map(method -> "plan." + method.getName() + "()")
                        .toList();

        assertThat(Files.readString(GENERATOR)).contains(calls);
    }
}
