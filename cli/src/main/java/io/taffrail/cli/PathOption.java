// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import picocli.CommandLine.TypeConversionException;

/** Converter for paths among the arguments. */
final class PathOption {
    private PathOption() {}

    /**
     * Reads a path. A leading {@code ~} is the home directory. Shells replace it in {@code --data
     * ~/x} but not in {@code --data=~/x}. If a file or directory is really named so, it is used.
     * Stored data: format 1 created such directories.
     */
    static Path read(String text) {
        if ((text.equals("~") || text.startsWith("~/")) && !Files.exists(Path.of(text))) {
            String home = System.getenv("HOME");
            return Path.of(
                    home == null || home.isEmpty() ? System.getProperty("user.home") : home,
                    text.substring(1));
        }
        if (text.isBlank()) {
            throw new TypeConversionException("the path is empty");
        }
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            throw new TypeConversionException("'" + text + "' is not a path: " + e.getReason());
        }
    }
}
