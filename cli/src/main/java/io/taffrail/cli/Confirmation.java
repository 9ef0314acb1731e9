// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;

/** Question before a harmful change. */
public final class Confirmation {
    private Confirmation() {}

    /** Fails unless the user agrees. Scripts are not asked, even if they run at a terminal. */
    public static void require(Streams streams, String question) throws IOException {
        if (!streams.typed()) {
            return;
        }
        if (!agrees(streams, question)) {
            throw new CommandFailedException("not confirmed. Nothing was changed");
        }
    }

    /** Fails unless the user agrees, also in a script, which must give {@code option} instead. */
    public static void requireAlways(Streams streams, String question, String option)
            throws IOException {
        if (!agrees(streams, question)) {

            throw new CommandFailedException(
                    "not confirmed. Nothing was changed. To go on without the question, give "
                            + option);
        }
    }

    private static boolean agrees(Streams streams, String question) throws IOException {
        if (streams.terminal()) {
            streams.err().overwrite(question + " [y/N] ");
        } else {
            streams.err().println(question + " [y/N]");
        }
        String answer = new BufferedReader(new InputStreamReader(streams.in(), UTF_8)).readLine();
        return answer != null && answer.strip().matches("(?i)y|yes");
    }

    /**
     * Returns whether this process, whose stderr is a terminal, was typed there. Only Linux tells.
     */
    static boolean isProcessTyped() {
        Path self = Path.of("/proc/self");
        try {
            return Files.isSameFile(self.resolve("fd/0"), self.resolve("fd/2"))
                    && isForegroundJob(Files.readString(self.resolve("stat")));
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Reads a line of /proc/PID/stat. An interactive shell lets each command lead the terminal's
     * foreground process group. The commands of a script stay in the group of the script, and those
     * of {@code ssh -t} or {@code docker run -t} lead a whole session.
     */
    static boolean isForegroundJob(String stat) {
        String pid = stat.substring(0, stat.indexOf(' '));
        String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        String session = afterName[3];
        String foregroundGroup = afterName[5];
        return pid.equals(foregroundGroup) && !pid.equals(session);
    }
}
