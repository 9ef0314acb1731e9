// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.console.values.KeyValueDecoders;

/** Record as one line of a list. */
public record RecordRow(
        int partition, long offset, long timestampMs, PayloadText key, PayloadText value) {
    static RecordRow of(ConsumerRecord record, KeyValueDecoders decoders) {
        return new RecordRow(
                record.partition(),
                record.offset(),
                record.timestampMs(),
                PayloadText.preview(record.key(), decoders.key()),
                PayloadText.preview(record.value(), decoders.value()));
    }
}
