// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that names which others chose cannot drive the terminal or forge a line. */
class PlainOutputTest {
    private static final String NAME = "ä\033[31m\nb\0\177\u009b\u202e\u2066\u2028";
    private static final String SHOWN =
            "ä\\u001b[31m\\nb\\u0000\\u007f\\u009b\\u202e\\u2066\\u2028";

    @Test
    void tableKeepsANameInItsCell() {
        TextTable table = new TextTable("GROUP", "STATE");
        table.row(NAME, "empty");

        assertThat(table.lines().get(1)).isEqualTo(SHOWN + "  empty");
        assertThat(table.lines().get(0).indexOf("STATE")).isEqualTo(SHOWN.length() + 2);
    }

    @Test
    void usageErrorKeepsANameInItsLine() {
        assertThat(Cli.run("topic", "describe", NAME).err()).contains(SHOWN).hasLineCount(2);
    }

    @Test
    void failureAndItsStackTraceHaveNoControlCharacters(@TempDir Path folder) {
        String err = Cli.run("log", "cat", folder.resolve("a\033b\nc"), "--stacktrace").err();

        assertThat(err).contains("a\\u001bb\\nc").doesNotContain("\033");
    }

    @Test
    void jsonEscapesControlCharactersAndKeepsTheValue() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (JsonLines lines = new JsonLines(out)) {
            lines.line(json -> json.writeStringField("id", NAME));
        }

        assertThat(out.toString(UTF_8)).isEqualToIgnoringCase("{\"id\":\"" + SHOWN + "\"}\n");
        assertThat(new ObjectMapper().readTree(out.toByteArray()).get("id").asText())
                .isEqualTo(NAME);
    }
}
