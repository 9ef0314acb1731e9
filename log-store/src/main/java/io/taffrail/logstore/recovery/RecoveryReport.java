// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.model.TopicPartition;
import java.util.List;
import java.util.OptionalInt;

/**
 * Report of what recovery found and did. The owner of the log reports faults to the controller
 * (P17, P19).
 *
 * @param logStartOffset first offset that can be read
 * @param logEndOffset one past the last offset that was kept
 * @param lastEpoch leader epoch of the last entry; empty if there is none
 * @param knownDurableEndOffset offset below which everything was known to be on disk, from the
 *     checkpoint, {@code fsynced-end} or the mark of a clean shutdown
 * @param bytesCut bytes removed from the end of the log, in all files
 * @param bytesScanned bytes above the recovery point, which were read and verified
 * @param damage ranges that cannot be served; their files are left as they were found
 * @param notes other repairs, for the operator, such as a rebuilt index or a deleted leftover
 * @param lostItsEnd whether durable records may be missing at the end, such as those of a lost
 *     journal
 */
public record RecoveryReport(
        TopicPartition partition,
        Outcome outcome,
        long logStartOffset,
        long logEndOffset,
        OptionalInt lastEpoch,
        long knownDurableEndOffset,
        long bytesCut,
        long bytesScanned,
        List<DamagedRange> damage,
        List<String> notes,
        boolean lostItsEnd) {
    /** Outcome of recovery, from best to worst. */
    public enum Outcome {
        /** The log was complete, and nothing was truncated. */
        CLEAN,
        /** A torn tail was truncated that cannot have been acknowledged. */
        CUT,
        /**
         * A tail was truncated, or lost with the journal, that may have been acknowledged. The
         * replica stays out of ISR and ELR while another replica is left (P17).
         */
        SUSPECT,
        /** Entries that are known to have been durable are gone. Nothing was truncated. */
        LOST,
        /** Bytes before the tail are not what was written. Nothing was truncated. */
        CORRUPT
    }
}
