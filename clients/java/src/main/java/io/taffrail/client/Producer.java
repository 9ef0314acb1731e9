// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.time.Duration;
import java.util.Optional;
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
     * Queues a record to be sent. Waits for the topic's metadata and for free space in the buffer,
     * for each of them at most {@link ProducerSettings#maxBlock}.
     *
     * @return the position of the record, once it is acknowledged. Fails with a {@link
     *     TaffrailException}; {@link TaffrailException#maybeStored} says whether the record may be
     *     stored nevertheless. The future completes on the producer's own thread, so code that runs
     *     then must not block: there, a full buffer fails a record at once, and waiting for a
     *     record throws {@link IllegalStateException}. Cancelling it does not stop the record from
     *     being sent.
     * @throws IllegalStateException if the producer is closed
     */
    CompletableFuture<RecordMetadata> send(ProducerRecord record);

    /**
     * Sends all queued records without lingering, and waits until each one is acknowledged or has
     * failed. Does not throw if records failed: check the futures that {@link #send} returned. An
     * interrupt does not end the wait. Returns at once if the producer is closed.
     *
     * @throws IllegalStateException in the callback of a record
     */
    void flush();

    /**
     * Returns why the last attempt to send records failed, or empty if a record was acknowledged
     * since. The producer keeps retrying by itself. Use this to show people why records are not
     * acknowledged.
     */
    default Optional<TaffrailException> lastFailure() {
        return Optional.empty();
    }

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
     * @throws TaffrailException if a record failed that was still waiting. The producer is closed
     *     nevertheless. Only their futures report records that failed before this call.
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
