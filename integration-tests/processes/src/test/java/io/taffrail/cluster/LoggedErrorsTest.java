// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoggedErrorsTest {
    @Test
    void findsTheLateErrorsOfTaffrailInAnEarlierProcess(@TempDir Path folder) throws IOException {
        Files.writeString(
                Files.createDirectory(folder.resolve("node-2")).resolve("server-8.log"),
                """
                2026-01-01T09:00:00.000Z ERROR i.t.b.c.ConsumeStream: too early
                2026-01-01T11:00:00.000Z ERROR o.a.r.s.RaftServer$Division: stopping
                2026-01-01T11:00:01.000Z WARN  i.t.c.QuorumMemberMonitor: no leader
                2026-01-01T11:00:02.000Z ERROR i.t.b.c.ConsumeStream: a bug
                \tjava.lang.IllegalStateException
                """);

        assertThat(LoggedErrors.since(Instant.parse("2026-01-01T10:00:00Z"), folder))
                .containsExactly(
                        "node-2/server-8.log: 2026-01-01T11:00:02.000Z ERROR i.t.b.c.ConsumeStream: a bug");
    }
}
