// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Released names that this build lacks on purpose. Their file describes its own format. */
record RemovedNames(List<String> lines) {
    private static final Path FILE = JsonCase.FILE.resolveSibling("removed-names.txt");
    private static final String SEPARATOR = ": ";
    private static final String ANY_END = "...";

    static RemovedNames read() throws IOException {
        return new RemovedNames(
                Files.readAllLines(FILE).stream()
                        .filter(line -> !line.isBlank() && !line.startsWith("#"))
                        .toList());
    }

    /** Returns the names of the lists that the lines refer to. */
    List<String> lists() {
        return lines.stream().map(line -> line.split(SEPARATOR, 2)[0]).toList();
    }

    /**
     * Fails unless the lines for a list cover exactly the released names that are not offered.
     *
     * @param kind what a name of this list is, for the message
     */
    void check(String list, String kind, Set<String> released, Set<String> offered) {
        String start = list + SEPARATOR;
        Set<String> unlisted = new TreeSet<>(released);
        unlisted.removeAll(offered);
        List<String> wrong = new ArrayList<>();
        for (String line : lines.stream().filter(each -> each.startsWith(start)).toList()) {
            List<String> covered =
                    released.stream().filter(name -> covers(line, start + name)).toList();
            covered.forEach(unlisted::remove);
            if (covered.isEmpty() || covered.stream().anyMatch(offered::contains)) {
                wrong.add(line);
            }
        }
        StringBuilder message = new StringBuilder();
        if (!unlisted.isEmpty()) {
            message.append(
                    "The latest release offers %s that this build lacks. Restore it, or give its upgrade step in docs/changes.md and add these lines to %s:\n"
                            .formatted(kind, FILE));
            unlisted.forEach(name -> message.append(start).append(name).append('\n'));
        }
        if (!wrong.isEmpty()) {
            message.append(
                    "These lines of %s cover a name that this build still offers, or no released name. Correct or delete them:\n"
                            .formatted(FILE));
            wrong.forEach(line -> message.append(line).append('\n'));
        }
        if (!message.isEmpty()) {
            throw new AssertionError(message);
        }
    }

    private static boolean covers(String line, String name) {
        return line.endsWith(ANY_END)
                ? name.startsWith(line.substring(0, line.length() - ANY_END.length()))
                : name.equals(line);
    }
}
