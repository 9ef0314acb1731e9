// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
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
                    "tar -c --exclude=node_modules --exclude=build clients/node clients/vectors"
                            + " docs/clients/node.md docs/reference/node.md | tar -x -C '%s'";
            Toolchain.shell(Toolchain.ROOT, script.formatted(folder)).run().requireDone();
            Path node = folder.resolve("clients/node");
            download(node);
            Command.of(node.resolve("node_modules/.bin/tsc")).in(node).run().requireDone();
            copy = node;
        }
        return copy;
    }

    /**
     * Installs the libraries of another version of the package. If it locks the same ones as this
     * version, links to those.
     */
    public static void installLibraries(Path other) throws IOException {
        if (lockedLibraries(other).equals(lockedLibraries(Toolchain.NODE.source()))) {
            Files.createSymbolicLink(
                    other.resolve("node_modules"), built().resolve("node_modules"));
        } else {
            download(other);
        }
    }

    private static JsonNode lockedLibraries(Path folder) throws IOException {
        JsonNode lock = Json.parse(Files.readString(folder.resolve("package-lock.json")));
        return ((ObjectNode) lock.get("packages")).without(""); // "" is the package itself
    }

    private static void download(Path folder) {
        Command.of("npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund")
                .in(folder)
                .runToInstall();
    }
}
