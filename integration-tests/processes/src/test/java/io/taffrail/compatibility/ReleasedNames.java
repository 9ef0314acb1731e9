// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.util.EnumSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * List of names that a released build offers to its users. {@link ReleasedNamesIT} compares this
 * build with it, and {@link ReleasedBuildIT} compares it with the released build. {@link
 * ReleasedPackagesIT} does both for Python, Go and Node.
 */
enum ReleasedNames {
    CLASSES("classes.txt", "a public class or method"),
    OPTIONS("options.txt", "a command or an option"),
    EXIT_CODES("exit-codes.txt", "an exit code"),
    SETTINGS("settings.txt", "a configuration key"),
    ROUTES("routes.txt", "an HTTP route"),
    METRICS("metrics.txt", "a metric or a label of it"),
    CHART("chart.txt", "a value of the chart", Release.SECOND),
    CONSOLE("console.txt", "a route of the console", Release.THIRD),
    GATEWAY("gateway.txt", "a version of a Kafka request", Release.THIRD),
    PYTHON("python.txt", "a name in the Python package", Release.THIRD),
    GO("go.txt", "a name in the Go package", Release.THIRD),
    NODE("node.txt", "a name in the Node package", Release.THIRD);

    /** Flag that makes the tests record what a released build offers. */
    static final boolean WRITE = Boolean.getBoolean("released.write");

    private final String file;
    private final String kind;
    private final Release since;

    ReleasedNames(String file, String kind) {
        this(file, kind, Release.FIRST);
    }

    ReleasedNames(String file, String kind, Release since) {
        this.file = file;
        this.kind = kind;
        this.since = since;
    }

    boolean existIn(Release release) {
        return release.compareTo(since) >= 0;
    }

    SortedSet<String> read(Release release) throws IOException {
        return new TreeSet<>(Files.readAllLines(release.recorded(file)));
    }

    /** Returns the names of all releases. */
    SortedSet<String> read() throws IOException {
        SortedSet<String> all = new TreeSet<>();
        for (Release release : EnumSet.range(since, Release.latest())) {
            all.addAll(read(release));
        }
        return all;
    }

    /** Fails unless the list has exactly the names that the released build offers. */
    void requireRecorded(Release release, SortedSet<String> offered) throws IOException {
        if (WRITE && release == Release.latest()) {
            Files.write(release.recorded(file), offered);
        }
        assertThat(read(release)).isNotEmpty().containsExactlyElementsOf(offered);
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
