// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

/**
 * State and counters of a {@link Producer}, as plain values that any JSON library can write.
 *
 * @param healthy whether the producer is open, a broker has answered, and no failure delays records
 * @param lastError message of the present failure, else of the last record that failed; null if
 *     there is none
 * @param sent number of acknowledged records
 * @param failed number of records that failed
 * @param buffered number of records that wait for their acknowledgement
 * @param bufferedBytes their share of {@link ProducerSettings#maxBufferedBytes}
 */
public record ProducerStats(
        boolean healthy,
        String lastError,
        long sent,
        long failed,
        long buffered,
        long bufferedBytes) {}
