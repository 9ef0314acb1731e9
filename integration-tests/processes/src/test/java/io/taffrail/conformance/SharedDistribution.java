// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import io.taffrail.node.Command;
import io.taffrail.node.Distribution;
import io.taffrail.node.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Distribution from which the packages' fixtures start nodes, one for each JVM. Thread-safe. */
final class SharedDistribution {
    private static Path home; // null until the first request

    private SharedDistribution() {}

    /**
     * Sets the variables by which a program finds the distribution, and starts its node cheaply.
     * {@link JavaTestNodeIT} starts one with the launcher's own options.
     */
    static Command offerTo(Command program) throws IOException {
        return program.with("TAFFRAIL", home().toString())
                .with("TAFFRAIL_JAVA_OPTS", String.join(" ", NodeProcess.SHORT_LIVED));
    }

    private static synchronized Path home() throws IOException {
        if (home == null) {
            Path folder = Path.of("target", "shared-distribution").toAbsolutePath();
            Command.of("rm", "-rf", folder).run().requireDone();
            home = Distribution.unpack(Files.createDirectories(folder));
        }
        return home;
    }
}
