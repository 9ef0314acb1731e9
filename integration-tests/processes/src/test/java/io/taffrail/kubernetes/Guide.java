// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Commands of pages: their blocks for {@code sh}, and their lines that begin with {@code $}. Only
 * the names of the registry and of the new version are replaced.
 */
final class Guide {
    private final Set<String> commands = new LinkedHashSet<>();
    private final Set<String> unused = new LinkedHashSet<>();

    Guide(String... pages) throws IOException {
        for (String page : pages) {
            read(page);
        }
        unused.addAll(commands);
    }

    private void read(String page) throws IOException {
        for (Page.Block block : Page.read(Terminal.ROOT.resolve("docs").resolve(page)).blocks()) {
            if (block.language().equals("sh")) {
                commands.add(block.code());
            } else {
                block.code()
                        .lines()
                        .map(String::strip)
                        .filter(line -> line.startsWith("$ "))
                        .forEach(line -> commands.add(line.substring(2) + "\n"));
            }
        }
    }

    /** Returns the one command that contains a text. A line break marks the end of a line. */
    String command(String text) {
        List<String> found = commands.stream().filter(command -> command.contains(text)).toList();
        assertThat(found).as("commands with '%s'", text).hasSize(1);
        unused.remove(found.get(0));
        return found.get(0)
                .replace("registry.example.com/taffrail", Images.REPOSITORY)
                .replace("NEW_VERSION", Images.VERSION);
    }

    /** Returns the commands that no test has asked for. */
    List<String> unused() {
        return List.copyOf(unused);
    }
}
