// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.ClusterClock;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testsupport.SimulatedClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetentionClockFileTest {
    private static final Duration WEEK = Duration.ofDays(7);

    private final SimulatedClock system = new SimulatedClock();
    private final long beginMs = system.wallMs();
    @TempDir private Path data;
    private ClusterClock cluster;
    private RetentionClock clock;
    private RetentionClockFile file;

    private void launch() {
        cluster = new ClusterClock(system, () -> true);
        clock = cluster.retention();
        file = new RetentionClockFile(new NioFileSystem(), data, cluster);
    }

    private void start(long lastAppendMs) {
        launch();
        file.resume(() -> OptionalLong.of(lastAppendMs));
    }

    @Test
    void aDowntimeIsRememberedAfterTheNextAppend() {
        start(beginMs);
        system.advance(Duration.ofDays(30));
        start(beginMs);
        system.advance(Duration.ofDays(1));
        file.save();

        start(system.wallMs());

        assertThat(clock.nowMs(WEEK)).isEqualTo(beginMs + Duration.ofDays(1).toMillis());
    }

    @Test
    void aClockThatFellBehindTheLastRunStampsNoOldTimeBesideOnlyOneOther() {
        start(beginMs);
        system.stepWall(WEEK.negated());
        start(beginMs);
        start(beginMs);

        cluster.follow(0, WEEK.toMillis(), 0);

        assertThat(cluster.forAppends().wallMs()).isEqualTo(beginMs);
    }

    @Test
    void quietDaysOfARunningNodeCount() {
        start(beginMs);
        system.advance(Duration.ofDays(30));
        file.save();

        start(beginMs);

        assertThat(clock.nowMs(WEEK)).isEqualTo(system.wallMs());
    }

    @Test
    void theLastAppendStandsInForAMissingOrDamagedFile() throws IOException {
        system.advance(Duration.ofDays(30));
        start(beginMs);
        assertThat(clock.nowMs(WEEK)).isEqualTo(beginMs);

        Files.writeString(data.resolve("retention-clock"), "time 5");
        start(beginMs + 1);
        assertThat(clock.nowMs(WEEK)).isEqualTo(beginMs + 1);
    }

    @Test
    void aStartThatNeverOpensItsLogsLeavesTheFileAlone() {
        start(beginMs);
        system.advance(Duration.ofDays(30));
        launch();
        file.save();

        start(system.wallMs());

        assertThat(clock.nowMs(WEEK)).isEqualTo(beginMs);
    }
}
