// SPDX-License-Identifier: Apache-2.0
package io.taffrail.manual;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests that a reader finds the product's messages in docs/operate/troubleshooting.md. */
class TroubleshootingPageTest {
    private static final Path ROOT = Path.of("../..");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `([^`]+)` \\|");
    private static final Pattern PRODUCT =
            Pattern.compile(
                    "bin/.*|(?!integration-tests/|benchmarks/).*/src/main/java/.*|clients/python/src/taffrail/\\w+\\.py");

    /** End of a string literal and start of the next one, where a long message is wrapped. */
    private static final Pattern WRAP = Pattern.compile("\"\\s*\\+?\\s*f?\"");

    @Test
    void everyQuotedErrorOccursInTheSource() throws IOException {
        List<String> missing = new ArrayList<>();
        errors().forEach(error -> missing.addAll(List.of(error.split(" ?\\.\\.\\. ?", -1))));

        for (String file : new Links(ROOT).files()) {
            if (PRODUCT.matcher(file).matches()) {
                String source = Files.readString(ROOT.resolve(file), ISO_8859_1);
                missing.removeIf(WRAP.matcher(source).replaceAll("")::contains);
            }
        }

        assertThat(missing).isEmpty();
    }

    @Test
    void errorsAreInAlphabeticalOrder() throws IOException {
        assertThat(errors())
                .map(error -> error.replace('_', ' '))
                .isSortedAccordingTo(String.CASE_INSENSITIVE_ORDER);
    }

    private static List<String> errors() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/operate/troubleshooting.md"));
        List<String> errors = ROW.matcher(page).results().map(row -> row.group(1)).toList();
        assertThat(errors)
                .isNotEmpty()
                .hasSize((int) page.lines().filter(line -> line.startsWith("| `")).count());
        return errors;
    }
}
