// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.LogSlice.SliceRevokedException;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.transaction.AbortBlock;
import io.taffrail.logstore.transaction.AbortScan;
import io.taffrail.logstore.transaction.OffsetSpan;
import io.taffrail.logstore.transaction.TransactionStates;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Rebuilds a missing block of the index of aborted transactions, by reading and verifying the log's
 * batches and their markers. Takes no lock.
 */
final class AbortRebuild {
    private static final int READ_BYTES = 128 << 10;

    /** Blocks begin at multiples of this, so that a reader who seeks backwards adds few of them. */
    private static final int ALIGNMENT = 1_024;

    private AbortRebuild() {}

    /**
     * Returns a block within {@code gap} that contains {@code offset}.
     *
     * @throws DamagedFileException if damage hides the marker of the batch at that offset
     */
    static AbortBlock run(PartitionLog log, OffsetSpan gap, long offset) throws IOException {
        try {
            return scan(log, gap.within(offset - offset % ALIGNMENT, Long.MAX_VALUE), offset);
        } catch (DamagedFileException e) {
            // The damage may concern only earlier batches.
            return scan(log, gap.within(offset, Long.MAX_VALUE), offset);
        }
    }

    private static AbortBlock scan(PartitionLog log, OffsetSpan span, long offset)
            throws IOException {
        AbortScan scan = new AbortScan(span, offset, TransactionStates.BLOCK_RANGES);
        while (!scan.isComplete()) {
            LogReadResult result = log.readVerified(scan.nextOffset(), Long.MAX_VALUE, READ_BYTES);
            if (result instanceof LogReadResult.Damaged damaged) {
                if (scan.decided().span().contains(offset)) {
                    break;
                }
                throw new DamagedFileException(
                        log.directory(),
                        "the outcome of the transaction at offset "
                                + offset
                                + " is hidden by "
                                + damaged.damage());
            }
            if (!(result instanceof LogSlice slice)) {
                throw new SliceRevokedException(
                        "offset " + scan.nextOffset() + " was deleted during the read");
            }
            try (slice) {
                if (slice.bytes() == 0) {
                    return scan.atLogEnd();
                }
                ByteBuffer entries = slice.copy();
                for (int at = 0;
                        at < entries.limit();
                        at += RecordBatchLayout.entryBytes(entries, at)) {
                    scan.add(entries, at);
                }
            }
        }
        return scan.decided();
    }
}
