// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Processor time of a JVM's compiler threads, which Linux reports. */
final class JitTime {
    private JitTime() {}

    /** Returns the time of the threads that still run. The JVM ends only those that are idle. */
    static double seconds(ProcessHandle jvm) throws IOException {
        long nanos = 0;
        try (DirectoryStream<Path> threads =
                Files.newDirectoryStream(Path.of("/proc", "" + jvm.pid(), "task"))) {
            for (Path thread : threads) {
                nanos += nanosIfCompiler(thread);
            }
        }
        return nanos / 1e9;
    }

    private static long nanosIfCompiler(Path thread) {
        try {
            if (!Files.readString(thread.resolve("comm")).contains("CompilerThre")) {
                return 0;
            }
            String times = Files.readString(thread.resolve("schedstat"));
            return Long.parseLong(times.substring(0, times.indexOf(' ')));
        } catch (IOException e) {
            return 0; // the thread has ended
        }
    }
}
