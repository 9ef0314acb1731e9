// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** First part of a command that runs Java with the options of {@code bin/taffrail}. */
public final class JavaCommand {
    private JavaCommand() {}

    /**
     * Returns options for a JVM that ends before a second compiler would save time, after {@code
     * more}.
     */
    public static List<String> shortLived(String... more) {
        List<String> options = new ArrayList<>(List.of(more));
        options.add("-XX:+UseSerialGC");
        options.add("-XX:TieredStopAtLevel=1");
        options.add("-Xmn32m"); // each page of a larger one costs a page fault
        options.add("-XX:MetaspaceSize=128m"); // else loading classes causes full collections
        options.add("-XX:+UnlockDiagnosticVMOptions");
        options.add("-XX:-BytecodeVerificationRemote");
        options.add("-Xshare:auto"); // the default, but the launcher then writes no class cache
        return List.copyOf(options);
    }

    /**
     * Returns a command with the Java of this process and without a class path. The caller may add
     * to it.
     */
    static List<String> of(List<String> options) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(options);
        command.add("--enable-native-access=ALL-UNNAMED");
        command.add("--sun-misc-unsafe-memory-access=allow");
        return command;
    }

    /**
     * Returns a command with the Java and the classes of this process. The caller adds the main
     * class.
     */
    public static List<String> ofTheseClasses(List<String> options) {
        List<String> command = of(options);
        command.addAll(ClassArchive.classPathOptions());
        return command;
    }
}
