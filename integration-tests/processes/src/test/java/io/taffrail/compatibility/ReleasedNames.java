// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * List of names that the latest release offers to its users. {@link ReleasedNamesIT} compares this
 * build with it, and {@link RecordingsIT} compares it with the released build. {@link
 * ReleasedPackagesIT} does both for Python, Go and Node.
 */
enum ReleasedNames {
    CLASSES("classes.txt", "a public class or method"),
    OPTIONS("options.txt", "a command or an option"),
    EXIT_CODES("exit-codes.txt", "an exit code"),
    SETTINGS("settings.txt", "a configuration key"),
    ROUTES("routes.txt", "an HTTP route"),
    METRICS("metrics.txt", "a metric or a label of it"),
    CHART("chart.txt", "a value of the chart"),
    CONSOLE("console.txt", "a route of the console"),
    GATEWAY("gateway.txt", "a version of a Kafka request"),
    PYTHON("python.txt", "a name in the Python package"),
    GO("go.txt", "a name in the Go package"),
    NODE("node.txt", "a name in the Node package");

    /** Flag that makes the tests record what a released build offers. */
    static final boolean WRITE = Boolean.getBoolean("released.write");

    private final String file;
    private final String kind;

    ReleasedNames(String file, String kind) {
        this.file = file;
        this.kind = kind;
    }

    String file() {
        return file;
    }

    private Path path() {
        return Release.latest().recorded(file);
    }

    SortedSet<String> read() throws IOException {
        return new TreeSet<>(Files.readAllLines(path()));
    }

    /** Fails unless the list has exactly the names that the released build offers. */
    void requireRecorded(SortedSet<String> offered) throws IOException {
        if (WRITE) {
            Files.write(path(), offered);
        }
        assertThat(read()).isNotEmpty().containsExactlyElementsOf(offered);
    }

    /** Fails unless this build lacks exactly those released names that are {@link RemovedNames}. */
    void requireAllIn(Set<String> offered) throws IOException {
        RemovedNames.read().check(file, kind, read(), offered);
    }
}
