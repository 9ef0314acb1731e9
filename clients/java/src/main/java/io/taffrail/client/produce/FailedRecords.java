// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClientErrors;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sums up the records that a producer failed to deliver, so that a flush or close can report them
 * in one exception.
 *
 * @param first failure of the first of them
 * @param maybeStored whether any of them may be stored
 */
record FailedRecords(long count, TaffrailException first, boolean maybeStored) {
    /** Completes when all batches are done, with their failed records if there are any. */
    static CompletableFuture<Optional<FailedRecords>> of(Collection<ProducerBatch> batches) {
        return sum(batches.stream().map(ProducerBatch::done).toList());
    }

    static CompletableFuture<Optional<FailedRecords>> sum(
            List<CompletableFuture<Optional<FailedRecords>>> results) {
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ ->
                        results.stream()
                                .flatMap(each -> each.join().stream())
                                .reduce(FailedRecords::plus));
    }

    FailedRecords plus(FailedRecords more) {
        return new FailedRecords(count + more.count, first, maybeStored || more.maybeStored);
    }

    /** Returns the exception with which flushing or closing the producer reports these records. */
    TaffrailException toException() {
        TaffrailException thrown =
                ClientErrors.finalCopy(
                        first,
                        "%d buffered %s failed: %s"
                                .formatted(
                                        count,
                                        count == 1 ? "record" : "records",
                                        first.getMessage()),
                        first);
        return maybeStored ? thrown.withMaybeStored() : thrown;
    }
}
