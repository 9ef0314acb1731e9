// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.batch.RecordHeader;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests keys, values and headers as text. */
class RecordTextTest {
    private static ConsumerRecord read(ProducerRecord sent) {
        return new ConsumerRecord(
                PartitionRef.of(sent.topic(), 2),
                7,
                0,
                0,
                0,
                sent.key(),
                sent.value(),
                sent.headers());
    }

    @Test
    void aConsumerReadsTheTextsThatWereSent() {
        ConsumerRecord record =
                read(
                        ProducerRecord.of("orders", "zoë", "{\"price\":\"5 €\"}")
                                .withHeaders(Map.of("city", "Köln", "step", "first"))
                                .withHeader("step", "last"));

        assertThat(record.keyText()).isEqualTo("zoë");
        assertThat(record.valueText()).isEqualTo("{\"price\":\"5 €\"}");
        assertThat(record.header("city")).contains("Köln");
        assertThat(record.header("step")).contains("last");
    }

    @Test
    void aMissingPartIsNoEmptyText() {
        ConsumerRecord record =
                read(
                        ProducerRecord.of("orders", (String) null)
                                .withHeaders(List.of(RecordHeader.withoutValue("none")))
                                .withHeader("empty", ""));

        assertThat(record.keyText()).isNull();
        assertThat(record.valueText()).isNull();
        assertThat(record.header("absent")).isEmpty();
        assertThat(record.header("none")).isEmpty();
        assertThat(record.header("empty")).contains("");
    }

    @Test
    void bytesThatAreNoTextCauseAnErrorThatNamesTheRecord() {
        byte[] binary = {(byte) 0xff};
        ConsumerRecord record = read(ProducerRecord.of("orders", binary).withHeader("id", binary));

        assertThatThrownBy(record::valueText)
                .hasMessageContainingAll("value", "topic orders", "partition 2", "offset 7");
        assertThatThrownBy(() -> record.header("id")).hasMessageContaining("header 'id'");
    }

    @Test
    void aNullInAMapOfHeadersIsNamed() {
        Map<String, String> headers = Collections.singletonMap("origin", null);

        assertThatThrownBy(() -> ProducerRecord.of("orders", "v").withHeaders(headers))
                .hasMessageContaining("header 'origin' is null");
    }
}
