// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Shell commands of the README that generate stubs. The first line of each block names its
 * language.
 */
final class ReadmeCommands {
    private static final Path README = Path.of("../..", "README.md");
    private static final Pattern BLOCK =
            Pattern.compile("```sh\n(# (\\w+): .*?)```", Pattern.DOTALL);

    private ReadmeCommands() {}

    /** Returns the block for a language exactly as it is printed. */
    static String toGenerateStubsFor(String language) throws IOException {
        Matcher block = BLOCK.matcher(Files.readString(README));
        while (block.find()) {
            if (block.group(2).equals(language)) {
                return block.group(1);
            }
        }
        throw new AssertionError("the README has no block ```sh that begins with # " + language);
    }

    /** Returns the Python program that consumes in a group. */
    static String groupConsumer() throws IOException {
        return Pattern.compile("```python\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(README))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }
}
