// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.VirtualMachine;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.stream.Collectors;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Counters of system calls, wake-ups and allocated bytes of some JVMs. Counting slows them, so it
 * gets a round of its own. One thread calls this class.
 */
final class Counts {
    private static final String EVENT = "raw_syscalls:sys_enter";

    private final List<ProcessHandle> jvms;
    private Map<String, Long> allocatedBefore;
    private Map<Path, Long> wakeUpsBefore;
    private Process perf;

    /**
     * Counts of one round.
     *
     * @param systemCalls empty if perf is missing, or if this user may not trace
     */
    record Result(OptionalDouble systemCalls, long wakeUps, long allocatedBytes) {}

    Counts(List<ProcessHandle> jvms) {
        this.jvms = jvms;
    }

    void start() throws Exception {
        allocatedBefore = allocated();
        String pids = jvms.stream().map(jvm -> "" + jvm.pid()).collect(Collectors.joining(","));
        // The inner shell prints a line when perf counts, and ends with its input.
        perf =
                new ProcessBuilder(
                                "env",
                                "LC_ALL=C",
                                "perf",
                                "stat",
                                "-x,",
                                "-e",
                                EVENT,
                                "-p",
                                pids,
                                "--",
                                "sh",
                                "-c",
                                "echo; cat")
                        .redirectErrorStream(true)
                        .start();
        perf.inputReader().readLine();
        wakeUpsBefore = Threads.of(jvms).wakeUps();
    }

    Result stop() throws Exception {
        perf.getOutputStream().close();
        long wakeUps = Threads.increase(wakeUpsBefore, Threads.of(jvms).wakeUps());
        OptionalDouble calls =
                perf.inputReader()
                        .lines()
                        .filter(line -> line.matches("\\d+,," + EVENT + ".*"))
                        .mapToDouble(line -> Long.parseLong(line.split(",", 2)[0]))
                        .max();
        return new Result(calls, wakeUps, Threads.increase(allocatedBefore, allocated()));
    }

    /** Returns the bytes that each thread has allocated on the heap. */
    @SuppressWarnings("BanJNDI") // the address comes from a JVM that this process has started
    private Map<String, Long> allocated() throws Exception {
        Map<String, Long> bytes = new HashMap<>();
        for (ProcessHandle jvm : jvms) {
            if (jvm.equals(ProcessHandle.current())) {
                add(jvm, ManagementFactory.getPlatformMXBean(ThreadMXBean.class), bytes);
                continue;
            }
            VirtualMachine attached = VirtualMachine.attach("" + jvm.pid());
            try (JMXConnector connector =
                    JMXConnectorFactory.connect(
                            new JMXServiceURL(attached.startLocalManagementAgent()))) {
                add(
                        jvm,
                        ManagementFactory.getPlatformMXBean(
                                connector.getMBeanServerConnection(), ThreadMXBean.class),
                        bytes);
            } finally {
                attached.detach();
            }
        }
        return bytes;
    }

    private static void add(ProcessHandle jvm, ThreadMXBean threads, Map<String, Long> bytes) {
        long[] ids = threads.getAllThreadIds();
        long[] allocated = threads.getThreadAllocatedBytes(ids);
        for (int i = 0; i < ids.length; i++) {
            bytes.put(jvm.pid() + "/" + ids[i], allocated[i]);
        }
    }
}
