// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Search for errors in the logs of nodes. Clients retry, so a bug may show nowhere else. */
public final class LoggedErrors {
    /** Leaves out Ratis, which logs an error for each request that it gets while it stops. */
    private static final Pattern ERROR = Pattern.compile("(?m)^(\\S+) ERROR i\\.t\\..*");

    private LoggedErrors() {}

    /** Returns the errors of all nodes in a cluster's folder, also of their earlier processes. */
    public static List<String> since(Instant start, Path folder) throws IOException {
        List<String> errors = new ArrayList<>();
        for (Path log : logs(folder)) {
            Matcher error = ERROR.matcher(Files.readString(log));
            while (error.find()) {
                if (!Instant.parse(error.group(1)).isBefore(start)) {
                    errors.add(folder.relativize(log) + ": " + error.group());
                }
            }
        }
        return errors;
    }

    private static List<Path> logs(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder, 2)) {
            return files.filter(file -> file.getFileName().toString().matches("server.*\\.log"))
                    .toList();
        }
    }
}
