// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Queue;
import java.util.Set;

/**
 * Queue in which an object waits at most once. Unlike a {@code LinkedHashSet}, it allocates nothing
 * for an element. For one thread.
 */
public final class UniqueQueue<T> {
    private final Queue<T> order = new ArrayDeque<>(2);
    private final Set<T> members = Collections.newSetFromMap(new IdentityHashMap<>(2));

    /** Adds an element at the end, unless it waits already. */
    public void add(T element) {
        if (members.add(element)) {
            order.add(element);
        }
    }

    public T removeFirst() {
        T first = order.remove();
        members.remove(first);
        return first;
    }

    /** Removes an element if it waits, which takes time for each one before it. */
    public void remove(T element) {
        if (members.remove(element)) {
            order.remove(element);
        }
    }

    public int size() {
        return order.size();
    }

    public boolean isEmpty() {
        return order.isEmpty();
    }
}
