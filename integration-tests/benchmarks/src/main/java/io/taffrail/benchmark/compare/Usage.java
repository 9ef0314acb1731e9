// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.util.EnumMap;
import java.util.Map;

/** Elapsed time and CPU time, in seconds. */
record Usage(double elapsed, double brokers, double client) {
    Usage minus(Usage other) {
        return new Usage(elapsed - other.elapsed, brokers - other.brokers, client - other.client);
    }

    Usage plus(Usage other) {
        return new Usage(elapsed + other.elapsed, brokers + other.brokers, client + other.client);
    }

    /** Returns the rates and costs of moving so many records. Only their values count as bytes. */
    Map<Figure, Double> per(long records, Load load) {
        double gigabytes = records * load.recordBytes() / 1e9;
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(Figure.MB_PER_S, gigabytes * 1000 / elapsed);
        figures.put(Figure.RECORDS_PER_S, records / elapsed);
        figures.put(Figure.BROKER_CPU, brokers / gigabytes);
        figures.put(Figure.CLIENT_CPU, client / gigabytes);
        return figures;
    }
}
