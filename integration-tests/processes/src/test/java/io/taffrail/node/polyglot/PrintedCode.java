// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import io.taffrail.manual.Page;
import io.taffrail.manual.Page.Block;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Taffrail;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;

/** Code of {@code docs/reference/api.md}, exactly as it is printed. */
final class PrintedCode {
    static final Path API = Path.of("../..", "docs/reference/api.md");

    private PrintedCode() {}

    /** Returns the shell commands whose first line has this title, such as {@code # Go: …}. */
    static String commands(String title) throws IOException {
        return only(API, title, block -> block.code().startsWith("# " + title + ": "));
    }

    /** Returns the program that uses the stubs of a language, such as {@code js}. */
    static String program(String language) throws IOException {
        return only(API, language, block -> block.language().equals(language));
    }

    /** Returns the code with the address of this node in place of the default one. */
    static String forNode(String code, NodeProcess node) {
        return code.replace("localhost:9650", node.api().toString());
    }

    /**
     * Creates the topic that the programs of {@code docs/reference/api.md} use, if it does not
     * exist.
     */
    static void createTopicOfPrograms(NodeProcess node, Path folder) throws IOException {
        new Taffrail(folder, node.api())
                .runHere("topic", "create", "pings", "--if-not-exists")
                .requireDone();
    }

    private static String only(Path page, String name, Predicate<Block> wanted) throws IOException {
        List<Block> found = Page.read(page).blocks().stream().filter(wanted).toList();
        if (found.size() != 1) {
            throw new AssertionError(
                    page + " must have one block for " + name + ", but has " + found.size());
        }
        return found.get(0).code();
    }
}
