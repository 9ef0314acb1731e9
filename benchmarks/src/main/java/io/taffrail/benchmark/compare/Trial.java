// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.time.Duration;
import java.util.Map;

/**
 * Workload that is set up on one side. It causes no load between its rounds. One thread calls it.
 */
interface Trial extends AutoCloseable {
    /**
     * Runs one round. If the result has {@link Figure#MEGABYTES}, the caller adds their costs.
     *
     * @param length time to work, unless the workload has a length of its own
     */
    Map<Figure, Double> round(Duration length) throws Exception;

    /** Closes the clients. The caller deletes the topics. */
    @Override
    default void close() {}

    /** Returns a trial with the given rounds, and an action that closes its clients. */
    static Trial of(Trial rounds, Runnable closing) {
        return new Trial() {
            @Override
            public Map<Figure, Double> round(Duration length) throws Exception {
                return rounds.round(length);
            }

            @Override
            public void close() {
                closing.run();
            }
        };
    }
}
