// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.ClusterIdHeader;
import io.taffrail.api.StatusTranslator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Id of the cluster with which a client stays: the given one, else the first one that a broker
 * names. Thread-safe.
 */
final class ClusterPin {
    private final AtomicReference<String> id; // holds null until the id is known

    ClusterPin(Optional<String> given) {
        id = new AtomicReference<>(given.orElse(null));
    }

    Optional<String> id() {
        return Optional.ofNullable(id.get());
    }

    /** Called when a broker names its cluster. Returns the failure if that is another one. */
    Optional<StatusRuntimeException> check(String found) {
        id.compareAndSet(null, found);
        return id().filter(own -> !own.equals(found))
                .map(own -> StatusTranslator.toException(ClusterIdHeader.mismatch(own, found)));
    }
}
