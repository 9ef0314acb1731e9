// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the comparison with recorded JSON finds planted changes. */
class JsonOutputTest {
    private static final String RECORDED =
            """
            {"id":"7","count":0,"name":"é\\u009b<","isr":[],"time":"1.500s","leader":1}
            {"id":"8","count":2,"name":"","isr":[1,2],"time":"3s"}
            """;

    private static JsonOutput output(String out) {
        return JsonOutput.of(0, out, Set.of("time"));
    }

    @Test
    void acceptsNewFieldsAndOtherUnstableValues() throws IOException {
        JsonOutput changed = output(RECORDED.replace("\"3s\"", "\"0.001s\",\"more\":{\"id\":1}"));

        changed.requireSameAs(output(RECORDED));
        changed.requireAllOf(output(RECORDED));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    "id":"7"     | "id":7
                    "id":"7"     | "id":"9"
                    "id":"7"     | "id": "7"
                    "count":0,   | ''
                    "name":"",   | ''
                    é            | \\u00e9
                    \\u009b      | \u009b
                    <            | \\u003c
                    "time"       | "period"
                    s"           | "
                    """)
    void findsAChangedValue(String before, String after) {
        JsonOutput changed = output(RECORDED.replace(before, after));

        assertThatThrownBy(() -> changed.requireSameAs(output(RECORDED)))
                .isInstanceOf(AssertionError.class);
        assertThatThrownBy(() -> changed.requireAllOf(output(RECORDED)))
                .isInstanceOf(AssertionError.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    "isr":[],    | ''
                    "isr":[]     | "isr":[3]
                    [1,2]        | [2,1]
                    "3s"         | "3s","leader":0
                    """)
    void findsAChangedPlace(String before, String after) {
        JsonOutput changed = output(RECORDED.replace(before, after));

        assertThatThrownBy(() -> changed.requireSameAs(output(RECORDED)))
                .isInstanceOf(AssertionError.class);
    }
}
