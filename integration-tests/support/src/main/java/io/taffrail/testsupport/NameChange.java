// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.util.List;
import java.util.Optional;

/**
 * Change to directory entries that is not durable yet. An entry was added, removed, or moved. A
 * move does both, inside one directory or between two.
 *
 * @param number number of the operation that made the change
 */
record NameChange(long number, Node node, Optional<Entry> removed, Optional<Entry> added) {
    /** Name in a directory. */
    record Entry(DirectoryNode directory, String name) {
        boolean is(DirectoryNode otherDirectory, String otherName) {
            return directory == otherDirectory && name.equals(otherName);
        }
    }

    static NameChange add(long number, Node node, Entry entry) {
        return new NameChange(number, node, Optional.empty(), Optional.of(entry));
    }

    static NameChange remove(long number, Node node, Entry entry) {
        return new NameChange(number, node, Optional.of(entry), Optional.empty());
    }

    static NameChange move(long number, Node node, Entry from, Entry to) {
        return new NameChange(number, node, Optional.of(from), Optional.of(to));
    }

    List<DirectoryNode> directories() {
        DirectoryNode from = removed.or(() -> added).orElseThrow().directory();
        DirectoryNode to = added.or(() -> removed).orElseThrow().directory();
        return from == to ? List.of(from) : List.of(from, to);
    }

    boolean concerns(DirectoryNode directory, String name) {
        return removed.filter(entry -> entry.is(directory, name)).isPresent()
                || added.filter(entry -> entry.is(directory, name)).isPresent();
    }
}
