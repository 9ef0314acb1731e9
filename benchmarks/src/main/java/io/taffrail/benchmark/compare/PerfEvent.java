// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.Collectors;

/**
 * Event that {@code perf} counts. Each has a process of its own, because perf counts nothing if the
 * kernel lacks one of the events that it is given.
 */
enum PerfEvent {
    SYSTEM_CALLS("raw_syscalls:sys_enter", Figure.RECORD_CALLS),
    CONTEXT_SWITCHES("context-switches", Figure.RECORD_SWITCHES),
    SOCKET_WRITES("sock:sock_send_length", Figure.RECORD_MESSAGES),
    FILE_WRITES("syscalls:sys_enter_pwrite64", Figure.RECORD_FILE_WRITES),
    FSYNCS("syscalls:sys_enter_fdatasync", Figure.RECORD_FSYNCS),
    INSTRUCTIONS("instructions", Figure.RECORD_INSTRUCTIONS);

    final Figure perRecord;
    private final String event;

    PerfEvent(String event, Figure perRecord) {
        this.perRecord = perRecord;
        this.event = event;
    }

    /** Starts to count in these processes, until the input of the returned one is closed. */
    Process start(List<ProcessHandle> counted) throws IOException {
        String pids = counted.stream().map(jvm -> "" + jvm.pid()).collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(List.of("env", "LC_ALL=C", "perf", "stat", "-x,"));
        // The inner shell prints a line when perf counts, and ends with its input.
        command.addAll(List.of("-e", event, "-p", pids, "--", "sh", "-c", "echo; cat"));
        Process perf = new ProcessBuilder(command).redirectErrorStream(true).start();
        perf.inputReader().readLine();
        return perf;
    }

    /** Returns the count, or empty if perf, the event or the permission to trace is missing. */
    OptionalDouble read(Process perf) {
        return perf.inputReader()
                .lines()
                .filter(line -> line.matches("\\d+,," + event + ".*"))
                .mapToDouble(line -> Long.parseLong(line.split(",", 2)[0]))
                .max();
    }
}
