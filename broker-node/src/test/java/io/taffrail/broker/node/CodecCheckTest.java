// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CodecCheckTest {
    @TempDir private Path folder;

    /** Runs in a JVM of its own, because a native library is loaded only once. */
    @Test
    void tellsWhichCodecDoesNotLoadAndWhatToDo() throws Exception {
        Path noFolder = Files.writeString(folder.resolve("file"), "a file, and no folder");
        Path output = folder.resolve("output");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                                "-DZstdTempFolder=" + noFolder,
                                "-cp",
                                System.getProperty("java.class.path"),
                                CodecCheckTest.class.getName())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            requireInTime(process.waitFor(1, TimeUnit.MINUTES), "it ends");
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(output))
                .contains("ERROR", "compressed with ZSTD are refused", "set -DZstdTempFolder=")
                .doesNotContain("SNAPPY", "GZIP");
    }

    public static void main(String[] none) {
        CodecCheck.run();
    }
}
