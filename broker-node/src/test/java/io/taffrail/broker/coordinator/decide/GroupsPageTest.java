// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.testing.NamedTests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that docs/internals/groups.md names an existing test for each of its rules. */
class GroupsPageTest {
    private static final Pattern RULE = Pattern.compile("(?m)^### (G\\d+)\\. \\S");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| (G\\d+) \\| (.*) \\|$");

    private final String page = Files.readString(Path.of("..", "docs", "internals", "groups.md"));

    GroupsPageTest() throws IOException {}

    @Test
    void everyRuleHasATest() {
        List<String> rules = IntStream.rangeClosed(1, 19).mapToObj(number -> "G" + number).toList();
        List<MatchResult> rows = ROW.matcher(page).results().toList();
        assertThat(RULE.matcher(page).results().map(rule -> rule.group(1)))
                .containsExactlyElementsOf(rules);
        assertThat(rows.stream().map(row -> row.group(1))).containsExactlyElementsOf(rules);
        assertThat(rows)
                .allSatisfy(row -> assertThat(row.group(2)).containsPattern(NamedTests.NAME));
    }

    @Test
    void everyNamedTestExists() throws IOException {
        assertThat(new NamedTests().missing(page)).isEmpty();
    }
}
