// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Contents of a directory as text. A line is {@code PATH/} for a folder, or {@code PATH SIZE
 * 0xBYTES} for a file. Zeros at the end of a file are left out, because Ratis preallocates its log.
 */
final class DirectoryListing {
    private DirectoryListing() {}

    static List<String> of(Path directory) throws IOException {
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path each : files.skip(1).filter(DirectoryListing::isListed).sorted().toList()) {
                lines.add(
                        directory.relativize(each)
                                + (Files.isDirectory(each) ? "/" : contents(each)));
            }
        }
        return lines;
    }

    /** Leaves out lock files, because they name the machine and the process. */
    private static boolean isListed(Path path) {
        return !path.getFileName().toString().endsWith("lock");
    }

    private static String contents(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return " " + bytes.length + " 0x" + HexFormat.of().formatHex(bytes, 0, end);
    }

    static void restore(List<String> lines, Path directory) throws IOException {
        Files.createDirectories(directory);
        for (String line : lines) {
            String[] words = line.split(" ", -1);
            Path target = directory.resolve(words[0]);
            if (words.length == 1) {
                Files.createDirectories(target);
            } else {
                byte[] bytes = HexFormat.of().parseHex(words[2].substring("0x".length()));
                Files.write(target, Arrays.copyOf(bytes, Integer.parseInt(words[1])));
            }
        }
    }
}
