// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class CliPageTest {
    private static final Path PAGE = Path.of("..", "docs/reference/cli.md");
    private static final String WRITE = "taffrail.docs.write";

    @Test
    void isWhatTheCommandsSay() throws IOException {
        String current = CliPage.text();
        if (Boolean.getBoolean(WRITE)) {
            Files.writeString(PAGE, current);
        }
        assertThat(Files.exists(PAGE) ? Files.readString(PAGE) : "")
                .withFailMessage(
                        "docs/reference/cli.md is out of date; to write it again: mvn test -pl cli -am"
                                + " -Dtest=CliPageTest -Dsurefire.failIfNoSpecifiedTests=false"
                                + " -D%s=true",
                        WRITE)
                .isEqualTo(current);
    }
}
