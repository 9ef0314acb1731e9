// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.service;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.DecideTransaction;
import io.taffrail.api.v1.Writer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/**
 * Remembers up to 1,000 transactional producers ("writers") that this broker has seen closed. The
 * Transact RPC appends nothing for them, because each attempt would leave aborted records; asking
 * the coordinator first would add a round trip to every commit. A closed writer never opens again,
 * so no entry gets stale. Thread-safe.
 */
final class ClosedWriters {
    private static final int MAX_WRITERS = 1_000;

    private static final Status CLOSED =
            StatusTranslator.toStatus(
                    LogFailure.of(LogError.TRANSACTION_ABORTED, "its writer is closed")
                            .with("cause", "CLOSED"));

    private final Cache<Key, Closing> writers =
            CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(MAX_WRITERS).build();

    /** Identity of a writer, without the unknown fields that a client may add to its message. */
    private record Key(String groupId, long writerId) {
        Key(Writer writer) {
            this(writer.getGroupId(), writer.getProducerId());
        }
    }

    /** Hash and failure of the request that closed a writer. */
    record Closing(String digest, Status failure) {
        /** Returns the failure for a later request. A repeated one gets the same reason again. */
        Status failureOf(String requestDigest) {
            return digest.equals(requestDigest) ? failure : CLOSED;
        }
    }

    void add(Writer writer) {
        add(writer, DecideTransaction.getDefaultInstance());
    }

    void add(Writer writer, DecideTransaction last) {
        writers.asMap()
                .putIfAbsent(
                        new Key(writer),
                        new Closing(
                                last.getDigest(), last.hasFailure() ? last.getFailure() : CLOSED));
    }

    Optional<Closing> find(Writer writer) {
        return Optional.ofNullable(writers.getIfPresent(new Key(writer)));
    }
}
