// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.sun.management.ThreadMXBean;
import com.sun.tools.attach.VirtualMachine;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Counters of system calls, wake-ups and allocated bytes of some JVMs. Counting slows them, so it
 * gets a round of its own. One thread calls this class.
 */
final class Counts {
    private final List<ProcessHandle> jvms;
    private final Map<PerfEvent, Process> perfs = new EnumMap<>(PerfEvent.class);
    private Map<String, Long> allocatedBefore;
    private Map<Path, Long> wakeUpsBefore;

    /**
     * Counts of one round.
     *
     * @param events lacks those that this machine or this user cannot count
     */
    record Result(Map<PerfEvent, Double> events, long wakeUps, long allocatedBytes) {
        Optional<Double> of(PerfEvent event) {
            return Optional.ofNullable(events.get(event));
        }

        Result minus(Result other) {
            Map<PerfEvent, Double> rest = new EnumMap<>(PerfEvent.class);
            events.forEach(
                    (event, own) -> other.of(event).ifPresent(less -> rest.put(event, own - less)));
            return new Result(rest, wakeUps - other.wakeUps, allocatedBytes - other.allocatedBytes);
        }
    }

    Counts(List<ProcessHandle> jvms) {
        this.jvms = jvms;
    }

    void start() throws Exception {
        allocatedBefore = allocated();
        for (PerfEvent event : PerfEvent.values()) {
            perfs.put(event, event.start(jvms));
        }
        wakeUpsBefore = Threads.of(jvms).wakeUps();
    }

    Result stop() throws Exception {
        for (Process perf : perfs.values()) {
            perf.getOutputStream().close();
        }
        long wakeUps = Threads.increase(wakeUpsBefore, Threads.of(jvms).wakeUps());
        Map<PerfEvent, Double> events = new EnumMap<>(PerfEvent.class);
        perfs.forEach((event, perf) -> event.read(perf).ifPresent(sum -> events.put(event, sum)));
        return new Result(events, wakeUps, Threads.increase(allocatedBefore, allocated()));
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
