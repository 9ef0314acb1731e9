// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.client.connection.ArgumentChecks;
import io.taffrail.model.Acks;
import java.time.Duration;
import java.util.Objects;

/**
 * Settings of a {@link TransactionalProducer}.
 *
 * @param name name for programs of which only one instance may write, or empty. A new instance
 *     fences the earlier one with this name in its group.
 * @param timeout time from a transaction's first stored record after which the cluster aborts it: 1
 *     ms to 15 minutes. Readers wait that long for a producer that has crashed without a consumer.
 * @param sending settings for the batches of large transactions. They always use {@link Acks#ALL}
 *     and idempotence.
 */
public record TransactionSettings(String name, Duration timeout, ProducerSettings sending) {
    private static final Duration LONGEST_TIMEOUT = Duration.ofMinutes(15);

    public TransactionSettings {
        Objects.requireNonNull(name, "name is null; use an empty text");
        if (timeout.compareTo(LONGEST_TIMEOUT) > 0 || timeout.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "timeout is " + timeout + ": allowed is 1 ms to 15 minutes");
        }
        if (sending.acks() != Acks.ALL || !sending.idempotent()) {
            throw new IllegalArgumentException(
                    "sending must have acks ALL and be idempotent, as every transaction is");
        }
        ArgumentChecks.ofSettings(sending);
    }

    /** Returns settings without a name, and with a timeout of 10 s. */
    public static TransactionSettings defaults() {
        return new TransactionSettings("", Duration.ofSeconds(10), ProducerSettings.defaults());
    }

    public TransactionSettings withName(String value) {
        return new TransactionSettings(value, timeout, sending);
    }

    public TransactionSettings withTimeout(Duration value) {
        return new TransactionSettings(name, value, sending);
    }

    public TransactionSettings withSending(ProducerSettings value) {
        return new TransactionSettings(name, timeout, value);
    }
}
