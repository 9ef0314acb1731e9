// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Comparison of the search for the highest timestamp with a list of all timestamps. */
class MaxTimestampSearchTest {
    @TempDir private Path folder;

    @ParameterizedTest
    @ValueSource(ints = {5, 3_000, 1_000_000})
    void agreesWithAListForEveryStartAndEnd(int spreadMs) throws IOException {
        Random random = new Random(spreadMs);
        List<TimedOffset> all = new ArrayList<>();
        List<Long> ends = new ArrayList<>();
        try (PartitionLog log =
                TestLogs.open(folder.resolve("log"), LogConfig.DEFAULT.withSegmentBytes(1024))) {
            for (int entry = 0; entry < 20; entry++) {
                RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
                for (int left = random.nextInt(4); left >= 0; left--) {
                    long timeMs = random.nextInt(spreadMs);
                    batch.append(timeMs, null, new byte[20], List.of());
                    all.add(new TimedOffset(all.size(), timeMs, 0));
                }
                assertThat(log.appendAsLeader(batch.build(), 0))
                        .isInstanceOf(AppendResult.Appended.class);
                ends.add(log.logEndOffset());
            }
            log.advanceHighWatermark(all.size());

            for (int start = 0; start <= all.size(); start++) {
                log.advanceLogStart(start);
                for (long end : ends) {
                    Optional<TimedOffset> expected =
                            all.stream()
                                    .limit(end)
                                    .skip(start)
                                    .reduce((first, next) ->
                                            next.timestampMs() > first.timestampMs()
                                                    ? next
                                                    : first);
                    assertThat(log.offsetOfHighestTime(Visibility.allBelow(end)))
                            .as("offsets %d to %d", start, end)
                            .isEqualTo(expected);
                }
            }
        }
    }
}
