// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import io.taffrail.node.NodeProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Client package in one language, and the way to start its adapter.
 *
 * @param codecs codecs that it writes
 */
record Library(
        String name, List<String> codecs, List<String> command, Map<String, String> environment) {
    static final List<String> ALL_CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

    static Library java() {
        List<String> command = new ArrayList<>(NodeProcess.presentProgram());
        command.add(JavaAdapter.class.getName());
        return new Library("java", ALL_CODECS, command, Map.of());
    }

    boolean isJava() {
        return name.equals("java");
    }

    Adapter start() throws IOException {
        ProcessBuilder program = new ProcessBuilder(command);
        program.environment().putAll(environment);
        return new Adapter(name, program);
    }
}
