// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import io.taffrail.node.Command;
import io.taffrail.node.ProcessLock;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Copy of the Node package for the test processes of one build, because npm writes beside the
 * sources. Thread-safe.
 */
public final class NodePackage {
    private static final Path FOLDER = Path.of("target", "node-package").toAbsolutePath();
    private static final Path COPY = FOLDER.resolve("node");
    private static final Path MADE_FOR = FOLDER.resolve("build.txt"); // written last
    private static final String BUILD =
            System.getProperty("build.start", UUID.randomUUID().toString());

    private NodePackage() {}

    /**
     * Returns the folder of the copy. The first call installs its tools, checks its types and
     * compiles it.
     */
    public static synchronized Path built() throws IOException {
        ProcessLock.hold(Path.of(FOLDER + ".lock"), NodePackage::makeOnce);
        return COPY;
    }

    private static void makeOnce() throws IOException {
        if (Files.exists(MADE_FOR) && Files.readString(MADE_FOR).equals(BUILD)) {
            return;
        }
        Command.of("rm", "-rf", FOLDER).run().requireDone();
        Files.createDirectories(FOLDER);
        String script =
                "tar -c --exclude=node_modules --exclude=build node vectors | tar -x -C '%s'";
        Toolchain.shell(Toolchain.CLIENTS, script.formatted(FOLDER)).run().requireDone();
        Command.of("npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund")
                .in(COPY)
                .runToInstall();
        Command.of("npx", "tsc").in(COPY).run().requireDone();
        Files.writeString(MADE_FOR, BUILD);
    }
}
