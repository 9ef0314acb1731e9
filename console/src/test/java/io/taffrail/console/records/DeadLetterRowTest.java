// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.console.values.PayloadDecoder;
import io.taffrail.model.batch.RecordHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeadLetterRowTest {
    private static DeadLetterRow row(RecordHeader... headers) {
        return DeadLetterRow.of(
                new ConsumerRecord(
                        PartitionRef.of("mail.dead", 0), 0, 0, 0, 0, null, null, List.of(headers)),
                PayloadDecoder.AUTO);
    }

    @Test
    void showsARepairedRecordBecauseARedriveRunsIt() {
        assertThat(row().origin()).isEmpty();
    }

    @Test
    void showsALetterThatWasCopiedFromAnotherQueue() {
        assertThat(
                        row(
                                        RecordHeader.of(
                                                "taffrail-origin-group", "other".getBytes(UTF_8)),
                                        RecordHeader.of("taffrail-error", "no".getBytes(UTF_8)))
                                .error())
                .isEqualTo("no");
    }
}
