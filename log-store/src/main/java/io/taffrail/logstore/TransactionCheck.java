// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.transaction.TransactionStates.MAX_OPEN;

import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.producer.SequencedBatch;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.TransactionLimits;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.TransactionMarkers;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a leader may append a batch of a transaction. It refuses batches that exceed the
 * limits on transactions, and retries that it cannot safely treat as duplicates. The checks need
 * the log's lock.
 */
final class TransactionCheck {
    private TransactionCheck() {}

    /**
     * Returns why a batch with the expected sequence must not be appended.
     *
     * @param isForgotten whether the log knows no earlier batch of the producer
     */
    static Optional<LogFailure> refusal(
            ProducedBatch batch,
            boolean isForgotten,
            ProducerStates producers,
            TopicPartition partition) {
        Optional<OpenTransactionPart> open =
                producers
                        .transactions()
                        .find(new TransactionId(batch.producerId(), batch.producerEpoch()));
        if (open.isEmpty()) {
            return refusalOfNew(producers, partition);
        }
        if (isForgotten) {
            // This may be a retry, whose records the marker would commit twice.
            return Optional.of(
                    LogFailure.of(
                            LogError.UNKNOWN_PRODUCER,
                            partition
                                    + " has forgotten the sequences of this open transaction; close its writer"));
        }
        if (open.get().bytes() + batch.entryBytes() > TransactionLimits.MAX_BYTES) {
            return Optional.of(TransactionLimits.exceeded(TransactionLimits.MAX_BYTES, "bytes"));
        }
        return open.get().records() + batch.recordCount() > TransactionLimits.MAX_RECORDS
                ? Optional.of(
                        TransactionLimits.exceeded(
                                TransactionLimits.MAX_RECORDS, "records in a partition"))
                : Optional.empty();
    }

    /**
     * Refuses the used sequences of a staged writer unless its open share has them. Their originals
     * may be aborted (K7).
     */
    static Optional<LogFailure> refusalOfDuplicate(ProducedBatch batch, ProducerStates producers) {
        if (!TransactionMarkers.isStaged(batch.producerId(), batch.producerEpoch())) {
            return Optional.empty();
        }
        List<SequencedBatch> last = producers.batchesOf(batch.producerId());
        int expected =
                last.isEmpty()
                        ? 0
                        : RecordBatchLayout.sequenceAfter(
                                last.get(last.size() - 1).lastSequence(), 1);
        int behind = (expected - batch.baseSequence()) & Integer.MAX_VALUE;
        return producers
                        .transactions()
                        .find(new TransactionId(batch.producerId(), TransactionMarkers.STAGED))
                        .filter(open -> behind <= open.records())
                        .isPresent()
                ? Optional.empty()
                : Optional.of(
                        LogFailure.of(
                                        LogError.OUT_OF_ORDER_SEQUENCE,
                                        "sequence %d was used in an earlier transaction; expected %d"
                                                .formatted(batch.baseSequence(), expected))
                                .with("expected_sequence", expected));
    }

    private static Optional<LogFailure> refusalOfNew(
            ProducerStates producers, TopicPartition partition) {
        if (producers.transactions().openCount() >= MAX_OPEN) {
            return Optional.of(
                    LogFailure.of(
                            LogError.OVERLOADED,
                            partition
                                    + " has "
                                    + MAX_OPEN
                                    + " open transactions. Use fewer writers"));
        }
        if (producers.hasRoomForTransaction()) {
            return Optional.empty();
        }
        String remedy =
                producers.keepsAbortsOnDisk()
                        ? "open ones end. Use fewer writers"
                        : "retention or compaction removes aborted ones. Trim the topic";
        return Optional.of(
                LogFailure.of(
                        LogError.OVERLOADED,
                        partition
                                + " has no room for another transaction until "
                                + remedy
                                + ", or raise the broker's produce.max.producers"));
    }
}
