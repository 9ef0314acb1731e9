// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what compaction leaves in a log that is being copied (B5). */
class LogPinTest {
    private CompactedTable table;

    @BeforeEach
    void putAValue() throws IOException {
        table = new CompactedTable();
        table.put("ada=1");
        table.closeSegment();
    }

    private void assertStaysUntilTheEndOf(LogPin pin, String record) throws IOException {
        table.put("eve=1");
        table.closeSegment();
        table.compactAfter(CompactedTable.DAY);
        assertThat(table.records()).contains(record);

        pin.close();

        table.compactAfter(CompactedTable.DAY);
        assertThat(table.records()).doesNotContain(record);
    }

    @Test
    void aLaterValueReplacesNone() throws IOException {
        LogPin pin = LogPin.place(table.log, 1);
        table.put("ada=2");

        assertStaysUntilTheEndOf(pin, "ada=1");
    }

    @Test
    void aTransactionThatWasOpenReplacesNoValue() throws IOException {
        TransactionId id = new TransactionId(WriterIds.of(1, 0, 1), 0);
        table.log.appendAsLeader(SampleBatches.batch(id.writerId(), 0, 0, "ada=2"), 0);
        table.closeSegment();
        table.put("bob=1");
        LogPin pin = LogPin.place(table.log, 3);
        table.log.appendMarker(id, new ConfirmedShare(1, 1, 0), 0);

        assertStaysUntilTheEndOf(pin, "ada=1");
    }

    @Test
    void noTombstoneExpires() throws IOException {
        table.put("ada=", "bob=1");
        table.closeSegment();
        table.compact();

        assertStaysUntilTheEndOf(LogPin.place(table.log, 3), "ada=");
    }
}
