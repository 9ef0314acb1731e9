// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.model.tier.TierMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** File {@code tier} in the directory of a tiered log, which has its {@link TierMark}. */
public final class TierMarkFile {
    private static final String NAME = "tier";
    private static final String KIND = "taffrail-tier 1";

    private TierMarkFile() {}

    /** Returns the mark of the log in {@code directory}, or empty if it is missing or damaged. */
    public static Optional<TierMark> read(FileSystem files, Path directory) throws IOException {
        try {
            return file(files, directory)
                    .read()
                    .flatMap(lines -> TierMark.parse(String.join("\n", lines)));
        } catch (DamagedFileException e) {
            return Optional.empty();
        }
    }

    /** Replaces or removes the mark. Durable when it returns. */
    public static void write(FileSystem files, Path directory, Optional<TierMark> mark)
            throws IOException {
        SmallFile file = file(files, directory);
        if (mark.isPresent()) {
            file.replace(List.of(mark.get().toString()));
        } else if (files.exists(file.path())) {
            files.delete(file.path());
            files.syncDirectory(directory);
        }
    }

    private static SmallFile file(FileSystem files, Path directory) {
        return new SmallFile(files, directory.resolve(NAME), KIND);
    }
}
