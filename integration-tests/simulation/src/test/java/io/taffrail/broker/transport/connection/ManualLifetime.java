// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.Attributes;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/** Lifetime of a simulated connection, which ends when the simulation says so. */
public final class ManualLifetime {
    private final StreamLifetime lifetime = new StreamLifetime();

    /** Returns the attributes for the calls of the connection. */
    public Attributes attributes() {
        return Attributes.newBuilder().set(StreamLifetime.KEY, lifetime).build();
    }

    public void end(LogError why) {
        lifetime.end(LogFailure.of(why, "the lifetime of the connection is over"));
    }
}
