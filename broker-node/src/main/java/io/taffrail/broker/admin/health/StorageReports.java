// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.internal.v1.DescribeStorageRequest;
import io.taffrail.api.internal.v1.DescribeStorageResponse;
import io.taffrail.model.cluster.BrokerEntry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Asks any broker, this one included, for its report on its disk, logs and object store, as {@code
 * StorageMethod} builds it. Thread-safe.
 */
@FunctionalInterface
public interface StorageReports {
    /** Asks a broker. Completes with empty if it does not answer within a second. */
    CompletableFuture<Optional<DescribeStorageResponse>> ask(
            BrokerEntry broker, DescribeStorageRequest request);
}
