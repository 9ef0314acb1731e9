// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Main;
import io.taffrail.cli.Streams;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands on a log whose node changes a segment before they reach it. */
class ChangingLogTest {
    @ParameterizedTest
    @CsvSource({"cat, true", "cat, false", "dump, true", "dump, false"})
    void aChangedSegmentIsNoDamage(String command, boolean deletes, @TempDir Path log)
            throws IOException {
        var options = List.of("--batch-bytes", "200", "--segment-bytes", "500000");
        assertThat(TestLog.append(log, TestLog.lines(40_000), options).exitCode()).isZero();
        Path later = TestLog.files(log, ".log").get(2);
        ByteArrayOutputStream out =
                new ByteArrayOutputStream() {
                    @Override
                    public synchronized void write(byte[] bytes, int from, int count) {
                        change(later, deletes);
                        super.write(bytes, from, count);
                    }
                };
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Streams streams =
                Streams.of(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(err, true, UTF_8),
                        false);

        assertThat(Main.run(streams, "log", command, log.toString())).isOne();
        assertThat(err.toString(UTF_8)).contains("has changed while it was read");
        assertThat(out.toString(UTF_8)).doesNotContain("DAMAGED");
    }

    private static void change(Path segment, boolean deletes) {
        try {
            if (deletes) {
                Files.deleteIfExists(segment);
            } else {
                TestLog.truncate(segment, 100);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
