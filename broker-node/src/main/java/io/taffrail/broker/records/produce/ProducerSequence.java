// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;

/**
 * Position of an idempotent producer in its records for one partition (KIP-98).
 *
 * @param producerId 0 if the producer is not idempotent. The other fields are then 0 too
 * @param sequence sequence of the next record
 */
record ProducerSequence(long producerId, int producerEpoch, int sequence) {
    static final ProducerSequence NONE = new ProducerSequence(0, 0, 0);

    /** Returns the position {@code records} records later. */
    ProducerSequence plus(int records) {
        return producerId == 0
                ? this
                : new ProducerSequence(
                        producerId,
                        producerEpoch,
                        RecordBatchLayout.sequenceAfter(sequence, records));
    }

    /** Writes the producer and this position into a batch that begins here. */
    void nameIn(RecordBatchBuilder batch) {
        batch.producer(producerId, producerEpoch, sequence);
    }
}
