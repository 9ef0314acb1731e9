// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Finds an open transaction that keeps a consumer from reaching the end of a partition, so that
 * {@link WaitNotice} can tell the user why the command waits. Thread-safe.
 *
 * @param ends high watermarks at the start of the command
 * @param readableEnd returns the end that the leader has last reported to the reader
 */
record OpenTransactionWait(
        Map<PartitionRef, Long> ends, Function<PartitionRef, OptionalLong> readableEnd) {

    Optional<TaffrailException> find() {
        for (Map.Entry<PartitionRef, Long> end : ends.entrySet()) {
            long readable = readableEndOf(end.getKey()).orElse(Long.MAX_VALUE);
            if (readable < end.getValue()) {
                String message =
                        "%s has an open transaction at offset %d; see 'taffrail transaction list'"
                                .formatted(end.getKey(), readable);
                return Optional.of(
                        new TaffrailException(message, null, "UNAVAILABLE", Map.of(), true, null));
            }
        }
        return Optional.empty();
    }

    private OptionalLong readableEndOf(PartitionRef partition) {
        try {
            return readableEnd.apply(partition);
        } catch (IllegalStateException notAssigned) { // a member's partitions move at any time
            return OptionalLong.empty();
        }
    }
}
