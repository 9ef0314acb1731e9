// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * List of names that a released build offers to its users. {@link ReleasedNamesIT} compares this
 * build with it, and {@link ReleasedBuildIT} compares it with the released build.
 */
enum ReleasedNames {
    CLASSES("classes.txt", "a public class or method"),
    OPTIONS("options.txt", "a command or an option"),
    EXIT_CODES("exit-codes.txt", "an exit code"),
    SETTINGS("settings.txt", "a configuration key"),
    ROUTES("routes.txt", "an HTTP route"),
    METRICS("metrics.txt", "a metric or a label of it");

    private final String file;
    private final String kind;

    ReleasedNames(String file, String kind) {
        this.file = file;
        this.kind = kind;
    }

    SortedSet<String> read(Release release) throws IOException {
        return new TreeSet<>(Files.readAllLines(release.recorded(file)));
    }

    /** Returns the names of all releases. */
    SortedSet<String> read() throws IOException {
        SortedSet<String> all = new TreeSet<>();
        for (Release release : Release.values()) {
            all.addAll(read(release));
        }
        return all;
    }

    void write(Release release, SortedSet<String> names) throws IOException {
        Files.write(release.recorded(file), names);
    }

    /** Fails if a released name is not among those of this build. */
    void requireAllIn(Set<String> offered) throws IOException {
        SortedSet<String> missing = read();
        missing.removeAll(offered);
        assertThat(missing)
                .as(
                        "A released build offers %s that this build lacks (%s). Restore the old"
                                + " name beside the new one, with a test",
                        kind, file)
                .isEmpty();
    }
}
