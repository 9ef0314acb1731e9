// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.TestLogs.batch;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogTailTest {
    private static final int ALL = Integer.MAX_VALUE;

    private PartitionLog log;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        NioFileSystem files = new NioFileSystem();
        LogEnvironment environment =
                new LogEnvironment(
                        files,
                        Clock.SYSTEM,
                        Runnable::run,
                        new DiskReserve(files, folder, Clock.SYSTEM, 0),
                        LogListener.NONE,
                        new ProducerLimit(10),
                        Optional.empty(),
                        Optional.of(new TailBuffer(0)));
        log =
                PartitionLog.open(
                        environment,
                        folder.resolve("log"),
                        TestLogs.PARTITION,
                        LogConfig.DEFAULT,
                        OptionalLong.empty());
    }

    @AfterEach
    void close() throws IOException {
        log.close();
    }

    private RecentEntries fromFile(long fromOffset, long endOffset, int maxBytes)
            throws IOException {
        try (LogSlice slice = (LogSlice) log.read(fromOffset, endOffset, maxBytes)) {
            return new RecentEntries(slice.copy(), slice.nextOffset());
        }
    }

    @Test
    void returnsWhatTheFileHasWithinBothLimits() throws IOException {
        log.appendAsLeader(batch("a", "b"), 0);
        log.appendAsLeader(batch("c"), 0);
        log.appendAsLeader(batch("d"), 0);

        assertThat(log.readRecent(0, 4, ALL)).contains(fromFile(0, 4, ALL));
        assertThat(log.readRecent(2, 3, ALL)).contains(fromFile(2, 3, ALL));
        assertThat(log.readRecent(0, 4, 150)).contains(fromFile(0, 2, ALL));
        assertThat(log.readRecent(0, 1, ALL)).as("the end is inside an entry").isEmpty();
        assertThat(log.readRecent(1, 4, ALL)).as("no append began there").isEmpty();
    }

    @Test
    void neverSkipsAnAppendThatItDoesNotHave() throws IOException {
        log.appendAsLeader(batch("a"), 0);
        log.appendAsLeader(batch("x".repeat(TailBuffer.MAX_APPEND_BYTES)), 0);
        log.appendAsLeader(batch("b"), 0);

        assertThat(log.readRecent(0, 3, ALL)).contains(fromFile(0, 1, ALL));
        assertThat(log.readRecent(1, 3, ALL)).isEmpty();
    }

    @Test
    void copiesAppendsOnlyWhileSomeoneReadsThem() throws IOException {
        int last = LogTail.MAX_UNREAD;
        for (int offset = 0; offset <= last; offset++) {
            log.appendAsLeader(batch("unread"), 0);
        }
        assertThat(log.readRecent(last, last + 1, ALL)).isEmpty();

        log.appendAsLeader(batch("read"), 0);

        assertThat(log.readRecent(last + 1, last + 2, ALL))
                .contains(fromFile(last + 1, last + 2, ALL));
    }

    @Test
    void copiesNoAppendsWhileMuchIsUncommitted() throws IOException {
        String value = "x".repeat(10_000);
        int last = LogTail.MAX_BACKLOG_BYTES / value.length() + 1;
        for (int offset = 0; offset <= last; offset++) {
            log.appendAsLeader(batch(value), 0);
        }
        assertThat(log.readRecent(last, last + 1, ALL)).isEmpty();

        log.advanceHighWatermark(last);
        log.appendAsLeader(batch(value), 0);

        assertThat(log.readRecent(last + 1, last + 2, ALL)).isPresent();
    }

    @Test
    void returnsNothingThatWasOverwritten() throws IOException {
        for (int i = 0; i < 40; i++) {
            log.appendAsLeader(batch(Integer.toString(i % 10).repeat(5_000 + 211 * i)), 0);
            log.advanceHighWatermark(i + 1);
            for (int offset = 0; offset <= i; offset++) {
                assertThat(log.readRecent(offset, offset + 1, ALL))
                        .isIn(Optional.empty(), Optional.of(fromFile(offset, offset + 1, ALL)));
            }
            assertThat(log.readRecent(i, i + 1, ALL)).isPresent();
        }
        assertThat(log.readRecent(0, 1, ALL)).isEmpty();
    }

    @Test
    void returnsNothingThatWasTruncatedOrDeleted() throws IOException {
        log.appendAsLeader(batch("a"), 0);
        log.appendAsLeader(batch("lost"), 0);
        log.truncateTo(1, TruncationReason.DIVERGENCE);
        log.appendAsLeader(batch("kept"), 1);
        assertThat(log.readRecent(1, 2, ALL)).contains(fromFile(1, 2, ALL));

        log.advanceHighWatermark(2);
        log.advanceLogStart(2);
        assertThat(log.readRecent(1, 2, ALL)).isEmpty();
    }

    @Test
    void copiesReplicatedEntriesOnceTheLogHasHadAReader() throws IOException {
        log.appendAsLeader(batch("a"), 0);
        log.appendAsLeader(batch("b"), 0);
        RecentEntries first = fromFile(0, 1, ALL);
        RecentEntries second = fromFile(1, 2, ALL);
        log.truncateTo(0, TruncationReason.DIVERGENCE);

        log.appendAsFollower(first.entries(), 0, OptionalInt.empty());
        assertThat(log.readRecent(0, 1, ALL)).isEmpty();

        log.appendAsFollower(second.entries(), 1, OptionalInt.of(0));
        assertThat(log.readRecent(1, 2, ALL)).contains(fromFile(1, 2, ALL));
    }
}
