// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;

/** Memory of the machine. */
final class Memory {
    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    private Memory() {}

    static double totalMb() {
        return SYSTEM.getTotalMemorySize() / 1e6;
    }

    /**
     * Touches most of the free memory. A virtual machine gets each page from its host at the first
     * use, which would slow the side whose page cache grows into new pages.
     */
    static void touchFree() throws IOException, InterruptedException {
        long mib = Math.max(16, (SYSTEM.getFreeMemorySize() >> 20) * 9 / 10);
        Process process =
                new ProcessBuilder(
                                Jvm.java(),
                                "-Xms" + mib + "m",
                                "-Xmx" + mib + "m",
                                "-XX:+UseParallelGC",
                                "-XX:+UseTransparentHugePages",
                                "-XX:+AlwaysPreTouch",
                                "-version")
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException("cannot touch " + mib + " MiB of free memory: " + output);
        }
    }
}
