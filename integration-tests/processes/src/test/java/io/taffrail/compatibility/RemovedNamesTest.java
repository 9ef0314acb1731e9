// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RemovedNamesTest {
    /** Checks a build that has lost both forms of {@code run}. */
    private static void check(String... lines) {
        new RemovedNames(List.of(lines))
                .check(
                        "go.txt",
                        "a name",
                        new TreeSet<>(Set.of("A read()", "A run()", "A run(int)")),
                        Set.of("A read()", "A process()"));
    }

    @Test
    void acceptsListedNamesAndPrefixes() {
        assertThatCode(() -> check("go.txt: A run()", "go.txt: A run(int)"))
                .doesNotThrowAnyException();
        assertThatCode(() -> check("go.txt: A run(...")).doesNotThrowAnyException();
    }

    @Test
    void printsTheLineForAnotherMissingName() {
        assertThatThrownBy(() -> check("go.txt: A run()", "node.txt: A run(int)"))
                .hasMessageEndingWith(":\ngo.txt: A run(int)\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"go.txt: A read()", "go.txt: A r...", "go.txt: A walk()"})
    void refusesALineForANameThatIsStillThereOrNeverWas(String line) {
        assertThatThrownBy(() -> check("go.txt: A run(...", line))
                .hasMessageEndingWith("Correct or delete them:\n" + line + "\n");
    }
}
