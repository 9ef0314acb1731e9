// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.logstore.files.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Small text file that is always replaced as a whole: write a second file, force it, rename it,
 * force the directory (P20). The first line has the kind and version. The last one has the CRC-32C
 * of everything before it, in hexadecimal. It is text so that an operator can read it.
 */
public record SmallFile(FileSystem files, Path path, String kind) {
    /** Suffix of a file that is being written. If the process dies, the next start deletes it. */
    public static final String UNFINISHED_SUFFIX = ".tmp";

    private static final String CHECKSUM = "crc32c ";

    /**
     * Replaces the file. Durable when it returns. A crash before that leaves the old contents or
     * the new ones.
     *
     * @throws ResourceExhaustedException if there is no room or no file descriptor; the old
     *     contents stay
     */
    public void replace(List<String> lines) throws IOException {
        String body = kind + "\n" + String.join("\n", lines) + (lines.isEmpty() ? "" : "\n");
        byte[] bytes = (body + CHECKSUM + checksum(body) + "\n").getBytes(UTF_8);
        Path unfinished = path.resolveSibling(path.getFileName() + UNFINISHED_SUFFIX);
        // Open the directory first. Without a descriptor for it, the rename could not be made
        // durable.
        try (Directory directory = files.openDirectory(path.toAbsolutePath().getParent())) {
            try (LogFile file = files.open(unfinished, OpenMode.CREATE)) {
                file.truncate(0);
                file.write(0, ByteBuffer.wrap(bytes));
                file.force();
            }
            files.rename(unfinished, path);
            directory.sync();
        }
    }

    /**
     * Reads the lines between the first and the last. Returns empty if there is no such file.
     *
     * @throws DamagedFileException if the kind or the checksum is wrong
     */
    public Optional<List<String>> read() throws IOException {
        byte[] bytes;
        try (LogFile file = files.open(path, OpenMode.READ)) {
            ByteBuffer buffer = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(0, buffer);
            bytes = buffer.array();
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
        String text = new String(bytes, UTF_8);
        int end = text.lastIndexOf(CHECKSUM);
        if (end < 0
                || !text.substring(end)
                        .equals(CHECKSUM + checksum(text.substring(0, end)) + "\n")) {
            throw new DamagedFileException(path, "its checksum does not match its contents");
        }
        List<String> lines = text.substring(0, end).lines().toList();
        if (!lines.get(0).equals(kind)) {
            throw new DamagedFileException(
                    path, "it begins with '" + lines.get(0) + "', expected '" + kind + "'");
        }
        return Optional.of(lines.subList(1, lines.size()));
    }

    private static String checksum(String body) {
        return HexFormat.of().toHexDigits(Checksum.of(ByteBuffer.wrap(body.getBytes(UTF_8))));
    }
}
