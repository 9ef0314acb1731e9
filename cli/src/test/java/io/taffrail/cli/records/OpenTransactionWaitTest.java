// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.PartitionRef;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class OpenTransactionWaitTest {
    private static OpenTransactionWait readableUpTo(OptionalLong offset) {
        return new OpenTransactionWait(Map.of(PartitionRef.of("t", 0), 9L), partition -> offset);
    }

    @Test
    void namesOnlyATransactionBeforeTheEnd() {
        assertThat(readableUpTo(OptionalLong.of(8)).find().orElseThrow())
                .hasMessageContaining("open transaction at offset 8");
        assertThat(readableUpTo(OptionalLong.of(9)).find()).isEmpty();
        assertThat(readableUpTo(OptionalLong.empty()).find()).isEmpty();
    }
}
