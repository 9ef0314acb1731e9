// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.console.values.KeyValueDecoders;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.console.web.HttpParameters;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RecordTextFilterTest {
    private static boolean finds(String text, byte[] value) {
        return new RecordTextFilter(new HttpParameters(Map.of("q", text)), KeyValueDecoders.AUTO)
                .test(
                        new ConsumerRecord(
                                PartitionRef.of("t", 0), 0, 0, 0, 0, null, value, List.of()));
    }

    @Test
    void findsWhatWasCopiedFromTheListOrFromTheRecord() {
        for (String stored :
                List.of(
                        "{\"city\":\"K\\u00f6ln\",\"lines\":[1,2]}",
                        "two\nlines \033[0m",
                        "\b*\022\002hi")) {
            byte[] value = stored.getBytes(UTF_8);
            String page = PayloadText.of(value, PayloadDecoder.AUTO).text();

            assertThat(page.lines()).allMatch(line -> finds(line, value));
            assertThat(finds(page.replace('\n', ' '), value)).as(page).isTrue();
            assertThat(finds(PayloadText.preview(value, PayloadDecoder.AUTO).text(), value))
                    .as(page)
                    .isTrue();
            assertThat(finds("\"city\": 42", value)).isFalse();
        }
        assertThat(finds("01 FF", new byte[] {0, 1, -1})).isTrue();
    }
}
