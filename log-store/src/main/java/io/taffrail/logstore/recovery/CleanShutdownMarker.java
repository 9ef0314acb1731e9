// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Holds the contents of the file {@code clean-shutdown}, which shows that a broker has closed all
 * logs of its data directory in order (P3). It is written last, after every log was closed. The
 * next start deletes it, durably, before anything else. It is valid only if {@code brokerEpoch} is
 * the last one that the controller knows for this broker and directory. An older one comes from an
 * old copy of the disk.
 *
 * @param endOffsets log end of each log, by the name of its directory
 */
public record CleanShutdownMarker(long brokerEpoch, Map<String, Long> endOffsets) {
    private static final String FILE_NAME = "clean-shutdown";
    private static final String KIND = "taffrail-clean-shutdown 1";

    public CleanShutdownMarker {
        endOffsets = Map.copyOf(endOffsets);
    }

    /** Writes the file. The file and its name are durable when it returns. */
    public void write(FileSystem files, Path dataDirectory) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add("broker_epoch " + brokerEpoch);
        new TreeMap<>(endOffsets).forEach((name, end) -> lines.add(end + " " + name));
        file(files, dataDirectory).replace(lines);
    }

    /**
     * Reads the mark of the last clean shutdown, and deletes it durably. Returns empty if it is
     * missing or damaged.
     */
    public static Optional<CleanShutdownMarker> take(FileSystem files, Path dataDirectory)
            throws IOException {
        SmallFile file = file(files, dataDirectory);
        Optional<List<String>> lines = Optional.empty();
        try {
            lines = file.read();
        } catch (DamagedFileException e) {
            // Every log is then verified, as after a crash.
        }
        if (files.exists(file.path())) {
            files.delete(file.path());
            files.syncDirectory(dataDirectory);
        }
        return lines.map(CleanShutdownMarker::parse);
    }

    private static CleanShutdownMarker parse(List<String> lines) {
        Map<String, Long> endOffsets = new TreeMap<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] words = line.split(" ", 2);
            endOffsets.put(words[1], Long.parseLong(words[0]));
        }
        return new CleanShutdownMarker(Long.parseLong(lines.get(0).split(" ", 2)[1]), endOffsets);
    }

    private static SmallFile file(FileSystem files, Path dataDirectory) {
        return new SmallFile(files, dataDirectory.resolve(FILE_NAME), KIND);
    }
}
