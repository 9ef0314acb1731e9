// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import io.taffrail.testsupport.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Archive that the module {@code dist} has built. */
public final class Distribution {
    private static final Path TARGET = Path.of("../../dist/target").toAbsolutePath().normalize();

    private Distribution() {}

    /** Unpacks it in an empty folder, and returns its top folder. */
    public static Path unpack(Path parent) throws IOException {
        Path archive =
                TARGET.resolve("taffrail-" + System.getProperty("taffrail.version") + ".tar.gz");
        if (!Files.exists(archive)) {
            throw Prerequisites.missing(
                    "dist/target contains no package: mvn package -DskipTests builds it");
        }
        Command.of("tar", "-xzf", archive).in(parent).run().requireDone();
        try (Stream<Path> unpacked = Files.list(parent)) {
            return unpacked.findFirst().orElseThrow();
        }
    }
}
