// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Mistakes that authors of clients make, each as an edit of the installed Python package. */
enum PlantedBug {
    REUSED_SEQUENCE("_outbox.py", "if oldest.maybe_stored:", "if False:"),
    COMMIT_BEFORE_PROCESSING(
            "_consumer.py", "yield record\n", "chunk.done += 1; yield record; chunk.done -= 1\n"),
    CRC32_AS_THE_HASH("_outbox.py", "(hashed & 0x7FFFFFFF)", "__import__('zlib').crc32(entry.key)"),
    MISSING_OWNED("_inbox.py", "request.open.membership.owned.extend(", "list(");

    private final String file;
    private final String right;
    private final String wrong;

    PlantedBug(String file, String right, String wrong) {
        this.file = file;
        this.right = right;
        this.wrong = wrong;
    }

    /** Returns a copy of the folder with the package, which has this bug. */
    Path plantIn(Path packages) throws IOException {
        Path copy = packages.resolveSibling(name());
        Command.of("cp", "-R", packages, copy).run().requireDone();
        Path source = copy.resolve("taffrail").resolve(file);
        assertThat(Files.readString(source)).as("place of %s", this).containsOnlyOnce(right);
        Files.writeString(source, Files.readString(source).replace(right, wrong));
        return copy;
    }
}
