// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Appends records to partitions.
 *
 * <p>Records for the same partition are stored in the order of {@link #send}. Each record is stored
 * once, also after lost connections and changes of leaders, unless {@link
 * ProducerSettings#idempotent} is off.
 *
 * <p>Thread-safe. One producer for all threads is enough. Close it when it is no longer needed.
 */
public interface Producer extends AutoCloseable {
    /**
     * Buffers a record to be sent. Waits for the topic's metadata and for free space in the buffer,
     * for each of them at most {@link ProducerSettings#maxBlock}. During an outage, it buffers the
     * record without the metadata; see {@link ClientSettings#waitForBroker}.
     *
     * <p>If the record fails, the client's consumers and workers end with that error, and the next
     * {@link #flush} throws it, whatever you do with the future. To handle the failure yourself,
     * use {@link #sendAndWait}.
     *
     * @return the position of the record, once it is acknowledged. Fails with a {@link
     *     TaffrailException}; {@link TaffrailException#maybeStored} says whether the record may be
     *     stored nevertheless. The future completes on the producer's own thread, so code that runs
     *     then must not block: there, a full buffer fails a record at once, and waiting for a
     *     record throws {@link IllegalStateException}. Cancelling it does not stop the record from
     *     being sent.
     * @throws TaffrailException if the record is too large, lacks a key for a compacted topic, or
     *     names a topic or partition that does not exist. It is not buffered, and concerns only the
     *     caller. In the callback of a record, or without the metadata, the future fails instead.
     * @throws IllegalStateException if the producer is closed
     */
    CompletableFuture<RecordMetadata> send(ProducerRecord record);

    /**
     * Sends a record as {@link #send} does, but without lingering, and waits until it is stored.
     *
     * @throws TaffrailException if the record has failed, or the thread is interrupted. This
     *     concerns only the caller: consumers, workers and {@link #flush} are not affected.
     * @throws IllegalStateException if the producer is closed, or in the callback of a record
     */
    RecordMetadata sendAndWait(ProducerRecord record);

    /**
     * Buffers records as {@link #send} does, but as one batch, so that all are stored or none.
     * Throws BATCH_TOO_LARGE if they exceed the topic's {@code max.message.bytes} together.
     *
     * @param expectedOffset offset at which the partition must end, or empty for any. Otherwise the
     *     future fails with OFFSET_MISMATCH, whose metadata has {@code log_end_offset}. That is an
     *     answer, which only the future gets.
     * @return the position of the first record
     * @throws IllegalArgumentException if there is no record, or one names another topic or
     *     partition
     */
    CompletableFuture<RecordMetadata> append(
            PartitionRef partition, List<ProducerRecord> records, OptionalLong expectedOffset);

    /** Appends records as {@link #append} does, and waits for them as {@link #sendAndWait} does. */
    RecordMetadata appendAndWait(
            PartitionRef partition, List<ProducerRecord> records, OptionalLong expectedOffset);

    /**
     * Sends all queued records without lingering, and waits until each one is acknowledged or has
     * failed. An interrupt does not end the wait. Returns at once if the producer is closed.
     *
     * @throws TaffrailException if a buffered record has failed since the last flush
     * @throws IllegalStateException in the callback of a record
     */
    void flush();

    /**
     * Flushes as {@link #flush()} does, within a time limit. A new interrupt ends the wait as the
     * limit does.
     *
     * @throws TaffrailException with the code DEADLINE_EXCEEDED if records still wait. The producer
     *     keeps them, and continues to send them.
     */
    void flush(Duration timeout);

    /** Returns the producer's health and counters. Does not wait for a broker. */
    ProducerStats stats();

    /**
     * Returns why the last attempt to send records failed, or empty if a record was acknowledged
     * since. The producer keeps retrying by itself. Use this to show people why records are not
     * acknowledged.
     */
    Optional<TaffrailException> lastFailure();

    /**
     * Returns the number of partitions of a topic. Waits for the topic's metadata as {@link #send}
     * does.
     *
     * @throws TaffrailException if there is no such topic, or if its metadata does not arrive in
     *     time
     */
    int partitionCount(String topic);

    /**
     * Stops accepting records, and waits until each queued one is acknowledged or has failed. Also
     * waits on a thread that was interrupted before. A new interrupt ends the wait as the timeout
     * does. Has no effect if the producer is closed.
     *
     * @param timeout maximum time to wait. Records that are not acknowledged by then fail, although
     *     they may be stored.
     * @throws TaffrailException if a buffered record has failed since the last flush. The producer
     *     is closed nevertheless.
     * @throws IllegalStateException in the callback of a record, unless the timeout is zero. The
     *     producer stays open.
     */
    void close(Duration timeout);

    /**
     * Closes the producer as {@link #close(Duration)} does, and waits at most as long as a record
     * may take, {@link ProducerSettings#deliveryTimeout}.
     */
    @Override
    void close();
}
