// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Actions that wait until a leader's log is committed up to an offset. */
final class CommitQueue {
    private final NavigableMap<Long, List<Runnable>> waiting = new TreeMap<>();
    private long committedEnd;

    void whenCommitted(long endOffset, Runnable action) {
        if (endOffset <= committedEnd) {
            action.run();
        } else {
            waiting.computeIfAbsent(endOffset, none -> new ArrayList<>()).add(action);
        }
    }

    void committed(long endOffset) {
        committedEnd = endOffset;
        while (!waiting.isEmpty() && waiting.firstKey() <= endOffset) {
            waiting.pollFirstEntry().getValue().forEach(Runnable::run);
        }
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }
}
