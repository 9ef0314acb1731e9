// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Copy of the Node package for the tests of one JVM, because npm writes beside the sources.
 * Thread-safe.
 */
public final class NodePackage {
    private static Path copy; // null until the first request

    private NodePackage() {}

    /**
     * Returns the folder of the copy. The first call installs its tools, checks its types and
     * compiles it.
     */
    public static synchronized Path built() throws IOException {
        if (copy == null) {
            Path folder = Path.of("target", "node-package").toAbsolutePath();
            Command.of("rm", "-rf", folder).run().requireDone();
            Files.createDirectories(folder);
            String script =
                    "tar -c --exclude=node_modules --exclude=build node vectors | tar -x -C '%s'";
            Toolchain.shell(Toolchain.CLIENTS, script.formatted(folder)).run().requireDone();
            Command.of(
                            "npm",
                            "ci",
                            "--ignore-scripts",
                            "--prefer-offline",
                            "--no-audit",
                            "--no-fund")
                    .in(folder.resolve("node"))
                    .runToInstall();
            Command.of("npx", "tsc").in(folder.resolve("node")).run().requireDone();
            copy = folder.resolve("node");
        }
        return copy;
    }
}
