// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

/** Elapsed time and CPU time, in seconds. */
record Usage(double elapsed, double brokers, double client) {
    double cpu() {
        return brokers + client;
    }

    Usage minus(Usage other) {
        return new Usage(elapsed - other.elapsed, brokers - other.brokers, client - other.client);
    }
}
