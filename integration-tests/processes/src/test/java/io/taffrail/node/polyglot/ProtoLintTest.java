// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command.Outcome;
import io.taffrail.node.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code buf} on the .proto files. */
@Tag("tools")
class ProtoLintTest {
    private static final Path API = Path.of("../../grpc-api");

    @BeforeAll
    static void install() throws IOException {
        Buf.install();
    }

    @Test
    void followsTheStandardRules() throws IOException {
        assertThat(buf("lint")).isEqualTo(new Outcome(0, ""));
    }

    @Test
    void isFormatted() throws IOException {
        assertThat(buf("format", "src/main/protobuf", "--diff", "--exit-code"))
                .isEqualTo(new Outcome(0, ""));
    }

    /**
     * Programs that were generated from the released files must work with this build, and stored
     * messages must stay readable. Each release has passed this test against the one before.
     */
    @Test
    void keepsTheReleasedMessagesAndMethods(@TempDir Path released) throws IOException {
        String commit = Release.latest().commit().substring(0, 7);
        copy(API.resolve("src/test/released").resolve(commit), released.resolve("protobuf"));
        copy(API.resolve("target/imported-protos"), released.resolve("imported-protos"));
        Files.writeString(
                released.resolve("buf.yaml"),
                "version: v2\nmodules:\n  - path: protobuf\n  - path: imported-protos\n");
        assertThat(buf("breaking", "src/main/protobuf", "--against", released + "/protobuf"))
                .as(
                        "the .proto files lack something that the released build offers: restore it."
                                + " A replacement gets a new name and a new number")
                .isEqualTo(new Outcome(0, ""));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = to.resolve(from.relativize(file));
                Files.createDirectories(copy.getParent());
                Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private static Outcome buf(Object... arguments) throws IOException {
        return Buf.command(arguments).in(API).run();
    }
}
