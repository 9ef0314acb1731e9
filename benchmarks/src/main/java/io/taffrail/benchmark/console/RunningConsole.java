// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The command {@code taffrail console} as a process. */
public record RunningConsole(Process process, HostPort address) implements AutoCloseable {
    /** Starts it on a free port, and waits for its first line. */
    public static RunningConsole start(HostPort bootstrap) throws IOException {
        HostPort address = FreePorts.next();
        List<String> command = new ArrayList<>(NodeProcess.presentProgram());
        command.addAll(
                List.of(
                        "io.taffrail.cli.Main",
                        "console",
                        "--listen=" + address,
                        "--bootstrap=" + bootstrap));
        Process process = new ProcessBuilder(command).start();
        if (process.errorReader(UTF_8).readLine() == null) {
            throw new IOException("the console has ended at its start");
        }
        return new RunningConsole(process, address);
    }

    @Override
    public void close() {
        process.destroy();
    }
}
