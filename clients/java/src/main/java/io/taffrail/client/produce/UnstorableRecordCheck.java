// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.KnownTopic;
import io.taffrail.model.LogError;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;
import java.util.List;
import java.util.Map;

/**
 * Refuses records in the producer that their topic would never store, however often they were sent:
 * too large, without a key for a compacted topic, or for a partition that does not exist.
 */
final class UnstorableRecordCheck {
    private UnstorableRecordCheck() {}

    /** Returns whether the records are at fault, and not the cluster or the producer. */
    static boolean isOfRecords(TaffrailException why) {
        return why.is(LogError.BATCH_TOO_LARGE) || why.is(LogError.UNKNOWN_TOPIC);
    }

    /**
     * Throws unless the topic takes these records as one batch.
     *
     * @param bytes their size in the buffer, which is above their size before compression
     */
    static void check(
            KnownTopic topic, List<ProducerRecord> records, long bytes, Compression compression) {
        if (topic.needsKeys() && records.stream().anyMatch(record -> record.key() == null)) {
            throw TaffrailException.of(
                    LogError.INVALID_BATCH,
                    "a record has no key, but topic '" + topic.topic() + "' is compacted");
        }
        // Only records near the limit are encoded twice. A codec may add up to a sixth.
        if (RecordBatchLayout.HEADER_BYTES + bytes + bytes / 6 > topic.maxBatchBytes()) {
            RecordBatchBuilder batch = new RecordBatchBuilder(compression, (int) bytes);
            records.forEach(each ->
                    batch.append(
                            each.timestampMs().orElse(0),
                            each.key(),
                            each.value(),
                            each.headers()));
            int batchBytes = batch.view().entryBytes();
            if (batchBytes > topic.maxBatchBytes()) {
                throw tooLarge(topic.topic(), records.size(), batchBytes, topic.maxBatchBytes());
            }
        }
    }

    static TaffrailException tooLarge(String target, int records, int batchBytes, int limit) {
        return new TaffrailException(
                "%s %s is too large: its batch has %s bytes, but the topic's max.message.bytes is %s"
                        .formatted(
                                records == 1 ? "a record for" : "an append to",
                                target,
                                batchBytes,
                                limit),
                LogError.BATCH_TOO_LARGE,
                LogError.BATCH_TOO_LARGE.code().name(),
                Map.of("limit", Integer.toString(limit)),
                false,
                null);
    }

    static TaffrailException noSuchPartition(int partition, KnownTopic topic) {
        return TaffrailException.of(
                LogError.UNKNOWN_TOPIC,
                "topic '%s' has no partition %s; its partition count is %s"
                        .formatted(topic.topic(), partition, topic.partitionCount()));
    }
}
