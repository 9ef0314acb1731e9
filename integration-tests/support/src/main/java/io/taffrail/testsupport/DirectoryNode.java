// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.testsupport.NameChange.Entry;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Directory without its name. Holds the entries that readers see, the durable entries, and the
 * ordered changes between them.
 *
 * <p>A move between two directories is one change of both, as in the journal of a file system. It
 * becomes durable when either of them is synced. Earlier changes of the other directory then become
 * durable too.
 */
final class DirectoryNode implements Node {
    private final SortedMap<String, Node> cached = new TreeMap<>();
    private final SortedMap<String, Node> durable = new TreeMap<>();
    private final Deque<NameChange> unsynced = new ArrayDeque<>();

    /** Returns null if there is no such entry. */
    Node get(String name) {
        return cached.get(name);
    }

    /** Returns null if there is no such entry on disk. */
    Node getDurable(String name) {
        return durable.get(name);
    }

    boolean isEmpty() {
        return cached.isEmpty();
    }

    List<String> names() {
        return List.copyOf(cached.keySet());
    }

    Collection<Node> children() {
        return cached.values();
    }

    static void change(NameChange change) {
        change.removed().ifPresent(entry -> entry.directory().cached.remove(entry.name()));
        change.added()
                .ifPresent(entry -> entry.directory().cached.put(entry.name(), change.node()));
        for (DirectoryNode directory : change.directories()) {
            directory.unsynced.add(change);
        }
    }

    int unsynced() {
        return unsynced.size();
    }

    /**
     * Returns the highest operation number among the first {@code count} unsynced changes, or 0.
     */
    long numberOfUnsynced(int count) {
        return unsynced.stream().limit(count).mapToLong(NameChange::number).max().orElse(0);
    }

    /** Makes the changes of all operations up to {@code number} durable. */
    void sync(long number) {
        while (!unsynced.isEmpty() && unsynced.element().number() <= number) {
            NameChange next = unsynced.element();
            for (DirectoryNode directory : next.directories()) {
                directory.sync(next.number() - 1);
            }
            makeDurable(next);
            discard(next);
        }
    }

    private static void makeDurable(NameChange change) {
        change.removed().ifPresent(entry -> removeDurable(entry, change.node()));
        change.added()
                .ifPresent(entry -> entry.directory().durable.put(entry.name(), change.node()));
    }

    /**
     * Removes an entry from disk. Also searches for the node, because its name on disk differs if a
     * failed sync has dropped a rename.
     */
    private static void removeDurable(Entry entry, Node node) {
        SortedMap<String, Node> durable = entry.directory().durable;
        durable.remove(entry.name());
        durable.values().removeIf(child -> child == node);
    }

    private static void discard(NameChange change) {
        for (DirectoryNode directory : change.directories()) {
            directory.unsynced.remove(change);
        }
    }

    /** Forgets all unsynced changes without making them durable, as a failed sync may do. */
    void dropFromWriteback() {
        for (NameChange change : List.copyOf(unsynced)) {
            discard(change);
        }
    }

    /** Resets the visible entries to the durable ones. */
    void restart() {
        unsynced.clear();
        cached.clear();
        cached.putAll(durable);
    }

    /** Returns whether the entry survives every power cut unchanged. */
    boolean isDurable(String name) {
        return cached.get(name) == durable.get(name)
                && unsynced.stream().noneMatch(change -> change.concerns(this, name));
    }

    /** Removes an entry from memory and disk. Other changes of the directory become durable. */
    void damageByRemoving(String name) {
        sync(Long.MAX_VALUE);
        Node node = cached.remove(name);
        durable.remove(name);
        durable.values().removeIf(child -> child == node);
    }
}
