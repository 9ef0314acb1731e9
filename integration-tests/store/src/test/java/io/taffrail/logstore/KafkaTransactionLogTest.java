// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the shares of a staged writer in a log (K4, K7). */
class KafkaTransactionLogTest {
    private static final long WRITER = WriterIds.of(1, 0, 1);

    private CompactedTable table;

    @BeforeEach
    void open() throws IOException {
        table = new CompactedTable();
    }

    private AppendResult write(int sequence, String... records) throws IOException {
        return table.log.appendAsLeader(
                SampleBatches.batch(WRITER, TransactionMarkers.STAGED, sequence, records), 0);
    }

    private void end(long firstOffset, boolean commits) throws IOException {
        table.log.appendStagedMarker(WRITER, OptionalLong.of(firstOffset), commits, 0);
    }

    @Test
    void aRepeatedMarkerDoesNotEndTheNextTransaction() throws IOException {
        write(0, "a=1");
        end(0, true);
        write(1, "b=1");

        end(0, true);
        table.log.appendStagedMarker(WRITER, OptionalLong.empty(), true, 0);

        assertThat(table.log.openTransactions())
                .singleElement()
                .extracting(OpenTransactionPart::firstOffset)
                .isEqualTo(2L);
    }

    @Test
    void aDuplicateCountsOnlyInTheOpenShare() throws IOException {
        write(0, "a=1");
        assertThat(write(0, "a=1")).isInstanceOf(AppendResult.Duplicate.class);
        end(0, false);
        assertThat(write(0, "a=1")).isInstanceOf(AppendResult.Rejected.class);

        assertThat(write(1, "b=1")).isInstanceOf(AppendResult.Appended.class);

        assertThat(write(0, "a=1")).isInstanceOf(AppendResult.Rejected.class);
        assertThat(write(1, "b=1")).isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void compactionKeepsOnlyWhatAlternatingTransactionsHaveCommitted() throws IOException {
        for (int number = 0; number < 6; number++) {
            write(number, "key" + number + "=1");
            end(2L * number, number % 2 == 0);
        }
        table.put("last=1");
        table.restart();
        table.closeSegment();

        table.compactAfter(CompactedTable.DAY);

        assertThat(table.records()).containsExactly("key0=1", "key2=1", "key4=1", "last=1");
    }
}
