// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.work;

import io.taffrail.api.BoundedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;

/** Name by which operators know the workers of this process: its host and its id. */
final class WorkerName {
    private static final int MAX_HOST_BYTES = 200;

    static final String OF_THIS_PROCESS =
            BoundedText.cut(host(), MAX_HOST_BYTES) + ":" + ProcessHandle.current().pid();

    private WorkerName() {}

    /** Avoids {@code InetAddress.getLocalHost}, which can wait for a name server. */
    private static String host() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException e) {
            return Stream.of("HOSTNAME", "COMPUTERNAME")
                    .map(System::getenv)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse("localhost");
        }
    }
}
