// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.console.values.PayloadDecoder;
import java.util.List;
import org.junit.jupiter.api.Test;

class PayloadTextTest {
    private static PayloadText of(String text) {
        return PayloadText.of(text.getBytes(UTF_8), PayloadDecoder.AUTO);
    }

    @Test
    void formatsJsonWithoutChangingItsNumbersOrDroppingKeys() {
        assertThat(of("{\"a\":[1.10,12345678901234567890123],\"a\":{}}"))
                .returns(PayloadText.Kind.JSON, PayloadText::kind)
                .returns(
                        "{\n  \"a\": [\n    1.10,\n    12345678901234567890123\n  ],\n  \"a\": {}\n}",
                        PayloadText::text);
    }

    @Test
    void leavesAllElseAsText() {
        for (String text :
                List.of(
                        "",
                        "42",
                        "{\"a\":",
                        "{} {}",
                        "grüße\n\tall",
                        "[".repeat(100) + "]".repeat(100))) {
            assertThat(of(text))
                    .returns(PayloadText.Kind.TEXT, PayloadText::kind)
                    .returns(text, PayloadText::text);
        }
    }

    @Test
    void showsBinaryDataAsHex() {
        assertThat(PayloadText.of(new byte[] {0, 'A', -1}, PayloadDecoder.AUTO).text())
                .matches("000000  00 41 ff +\\.A\\.\n");
        assertThat(PayloadText.preview(new byte[] {0, 'A', -1}, PayloadDecoder.AUTO).text())
                .isEqualTo("00 41 ff");
    }

    @Test
    void showsCharactersThatWouldReverseText() {
        String reversing = "a" + Character.toString(0x202E) + "b";

        assertThat(of(reversing).text()).isEqualTo("a\\u202eb");
        assertThat(PayloadText.preview(reversing.getBytes(UTF_8), PayloadDecoder.AUTO).text())
                .isEqualTo("a\\u202eb");
    }

    @Test
    void shortensLongTextWithoutTakingItForBinary() {
        PayloadText preview =
                PayloadText.preview("€".repeat(1_000_000).getBytes(UTF_8), PayloadDecoder.AUTO);

        assertThat(preview)
                .isEqualTo(
                        new PayloadText(
                                PayloadText.Kind.TEXT, "text", "€".repeat(66), 3_000_000, false));
        assertThat(of("€".repeat(1_000_000)).text()).hasSizeLessThan(100_000);
    }

    @Test
    void distinguishesNoValueFromAnEmptyOne() {
        assertThat(PayloadText.of(null, PayloadDecoder.AUTO).kind())
                .isEqualTo(PayloadText.Kind.NONE);
        assertThat(of("").kind()).isEqualTo(PayloadText.Kind.TEXT);
    }
}
