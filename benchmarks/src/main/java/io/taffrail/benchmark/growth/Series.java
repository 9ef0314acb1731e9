// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import java.util.List;
import java.util.concurrent.Callable;

/** Rows that share a node, which has {@code size} items first and then ten times as many. */
record Series(String items, int size, Callable<Site> start, Fill fill, List<Row> rows) {
    Series(String items, int size, Callable<Site> start, Fill fill, Row... rows) {
        this(items, size, start, fill, List.of(rows));
    }

    interface Fill {
        void grow(Site site, int from, int to) throws Exception;
    }
}
