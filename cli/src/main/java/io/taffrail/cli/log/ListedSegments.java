// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.cli.CommandFailedException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Detects whether a log's segment files changed while a command read them. A running node may
 * delete, replace or truncate them, which the command would otherwise report as damage. For one
 * thread.
 */
final class ListedSegments {
    /** Work of a command, which returns its exit code. */
    interface Reading {
        int run(ListedSegments listed) throws IOException;
    }

    private final Path directory;
    private final Map<Path, Optional<BasicFileAttributes>> before = new HashMap<>();

    private ListedSegments(Path directory) {
        this.directory = directory;
    }

    /** Runs a command. If it fails after the segments have changed, names that as the cause. */
    static int around(Path directory, Reading reading) throws IOException {
        ListedSegments listed = new ListedSegments(directory);
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.log")) {
                for (Path file : files) {
                    listed.before.put(file, attributes(file));
                }
            }
        }
        try {
            return reading.run(listed);
        } catch (CommandFailedException | NoSuchFileException | EOFException e) {
            listed.requireUnchanged();
            throw e;
        }
    }

    /** Fails if a segment has changed, other than by appends. Call it before you report damage. */
    void requireUnchanged() throws IOException {
        for (var each : before.entrySet()) {
            if (hasChanged(each.getValue(), attributes(each.getKey()))) {
                throw new CommandFailedException(
                        "%s: the log has changed while it was read, for example by compaction or retention (%s). Repeat the command, or stop the node first"
                                .formatted(directory, each.getKey().getFileName()));
            }
        }
    }

    private static boolean hasChanged(
            Optional<BasicFileAttributes> then, Optional<BasicFileAttributes> now) {
        return then.isPresent()
                && (now.isEmpty()
                        || !Objects.equals(now.get().fileKey(), then.get().fileKey())
                        || now.get().size() < then.get().size());
    }

    private static Optional<BasicFileAttributes> attributes(Path file) throws IOException {
        try {
            return Optional.of(Files.readAttributes(file, BasicFileAttributes.class));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }
}
