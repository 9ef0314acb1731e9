// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.pcollections.PSortedSet;
import org.pcollections.TreePSet;

/**
 * Index of access rules or Kafka ACLs by a {@link NamePattern}, which is an exact name or a prefix.
 * Given the name of a principal or a resource, it finds the items whose pattern matches, without
 * looking at all the others. Immutable: a change returns a new index.
 */
record PatternIndex<T>(Function<T, NamePattern> patternOf, PSortedSet<Entry<T>> entries) {
    /** Item under its pattern. An entry without an item sorts before all others of its pattern. */
    record Entry<T>(NamePattern pattern, T item) {}

    static <T extends Comparable<T>> PatternIndex<T> by(Function<T, NamePattern> patternOf) {
        Comparator<Entry<T>> order =
                Comparator.<Entry<T>, NamePattern>comparing(Entry::pattern)
                        .thenComparing(
                                Entry::item, Comparator.nullsFirst(Comparator.naturalOrder()));
        return new PatternIndex<>(patternOf, TreePSet.empty(order));
    }

    private Entry<T> entryOf(T item) {
        return new Entry<>(patternOf.apply(item), item);
    }

    PatternIndex<T> changed(Iterable<T> removed, Iterable<T> added) {
        PSortedSet<Entry<T>> changed = entries;
        for (T item : removed) {
            changed = changed.minus(entryOf(item));
        }
        for (T item : added) {
            changed = changed.plus(entryOf(item));
        }
        return new PatternIndex<>(patternOf, changed);
    }

    /** Returns the stored item that sorts like this one. */
    Optional<T> find(T item) {
        Entry<T> wanted = entryOf(item);
        return Optional.of(wanted).filter(entries::contains).map(entries::ceiling).map(Entry::item);
    }

    /** Returns the items with exactly this pattern. */
    Stream<T> at(NamePattern pattern) {
        return Stream.iterate(
                        entries.ceiling(new Entry<>(pattern, null)),
                        entry -> entry != null && entry.pattern.equals(pattern),
                        entries::higher)
                .map(Entry::item);
    }

    /** Returns the items whose pattern matches a name, in the order of the patterns. */
    Stream<T> matching(String name) {
        return entries.isEmpty() ? Stream.empty() : NamePattern.matching(name).flatMap(this::at);
    }

    Stream<T> all() {
        return entries.stream().map(Entry::item);
    }

    int size() {
        return entries.size();
    }
}
