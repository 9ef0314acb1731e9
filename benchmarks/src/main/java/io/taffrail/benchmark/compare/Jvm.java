// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Further Java processes of the comparison. */
final class Jvm {
    /**
     * Options of a process that stays warm. Its compiler threads stay, and {@link Counts} reaches
     * it.
     */
    static final List<String> WARM_OPTIONS =
            List.of(
                    "-XX:+AlwaysPreTouch",
                    "-XX:+UseTransparentHugePages",
                    "-XX:-UseDynamicNumberOfCompilerThreads",
                    "-Djava.rmi.server.hostname=127.0.0.1");

    private Jvm() {}

    static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    /** Starts a main class with the options and the classes of this process. */
    static Process start(Class<?> main, List<?> arguments) throws IOException {
        return start(List.of(), System.getProperty("java.class.path"), main, arguments);
    }

    /** Starts a main class with further options, which override those of this process. */
    static Process start(List<String> options, String classPath, Class<?> main, List<?> arguments)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(java()));
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        command.addAll(options);
        Optional.ofNullable(System.getProperty(Product.OTHER_LAUNCHER))
                .ifPresent(path -> command.add("-D" + Product.OTHER_LAUNCHER + "=" + path));
        command.addAll(List.of("-cp", classPath, main.getName()));
        arguments.forEach(argument -> command.add(argument.toString()));
        return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    static double cpuSeconds(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e9;
    }

    /** Silences the clients' logs, and makes the processes that this one starts end with it. */
    static void prepare() {
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME))
                .setLevel(ch.qos.logback.classic.Level.OFF);
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() ->
                                ProcessHandle.current()
                                        .descendants()
                                        .forEach(ProcessHandle::destroyForcibly)));
    }
}
