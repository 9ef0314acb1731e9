// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.console.values.Decoder;
import io.taffrail.model.batch.RecordHeader;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DeadLetterRowTest {
    private static Optional<DeadLetterRow> row(RecordHeader... headers) {
        return DeadLetterRow.of(
                new ConsumerRecord(
                        PartitionRef.of("mail.dead", 0), 0, 0, 0, 0, null, null, List.of(headers)),
                "mail",
                Decoder.AUTO);
    }

    @Test
    void showsARepairedRecordBecauseARedriveRunsIt() {
        assertThat(row().map(DeadLetterRow::origin)).hasValue("");
    }

    @Test
    void hidesTheLettersOfAnotherQueue() {
        assertThat(row(RecordHeader.of("taffrail-origin-group", "other".getBytes(UTF_8))))
                .isEmpty();
    }
}
