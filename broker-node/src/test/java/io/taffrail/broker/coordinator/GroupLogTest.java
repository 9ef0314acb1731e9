// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.queues.decide.QueueTable;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.LogConfig;
import io.taffrail.model.Acks;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of a coordinator that reads its log while compaction runs (G5). */
class GroupLogTest {
    private static final byte[] TASKS = {'?'};
    private static final int SEGMENT_BYTES = 1 << 10;

    private FakePartitionLeader leader;
    private long tombstonesDropped;

    /** Loader that is so slow that compaction overtakes it at its first record. */
    private final class SlowLoader implements QueueCoordinator.Loader {
        boolean hasTasks;

        @Override
        public void add(ByteBuffer key, Optional<ByteBuffer> value) {
            if (key.equals(ByteBuffer.wrap(TASKS))) {
                hasTasks = value.isPresent();
                compactAfter(Duration.ofDays(2));
                compactAfter(Duration.ofDays(4));
            }
        }

        @Override
        public void complete() {}

        @Override
        public QueueTable table() {
            return new QueueTable();
        }

        @Override
        public QueueCoordinator begin(CoordinatorLoop loop, long lastGrant) {
            return new NoQueues();
        }
    }

    private void compactAfter(Duration time) {
        try {
            tombstonesDropped +=
                    new LogCompactor(leader.log(), 1 << 10)
                            .run(Clock.SYSTEM.wallMs() + time.toMillis(), leader.logEndOffset())
                            .tombstonesDropped();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void append(byte[] key, byte[] value) {
        RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
        batch.append(0, key, value, List.of());
        var _ =
                leader.append(
                        List.of(batch.build()),
                        OptionalLong.empty(),
                        Acks.ALL,
                        Duration.ofSeconds(10));
    }

    @AfterEach
    void close() {
        leader.close();
    }

    @Test
    void aSlowLoadBringsNoDeletedKeyBack(@TempDir Path folder) throws IOException {
        leader =
                FakePartitionLeader.open(
                        folder,
                        new TopicPartition(GroupTopic.NAME, TopicId.random(), 0),
                        LogConfig.DEFAULT
                                .withSegmentBytes(SEGMENT_BYTES)
                                .withCompaction(Duration.ofDays(1)),
                        1);
        byte[] deleted = GroupRecords.key(new GroupRecord.OfGroup("deleted", Optional.empty()));
        append(deleted, new byte[0]);
        append(TASKS, new byte[SEGMENT_BYTES]);
        append(deleted, null);
        append(TASKS, null);
        append(new byte[] {'!'}, new byte[SEGMENT_BYTES]);
        append(GroupRecords.key(new GroupRecord.OfGroup("kept", Optional.empty())), new byte[0]);

        GroupLog.Content content = GroupLog.read(leader, leader.logEndOffset(), SlowLoader::new);

        assertThat(tombstonesDropped).isEqualTo(2);
        assertThat(content.table().groupIds()).containsExactly("kept");
        assertThat(((SlowLoader) content.queues()).hasTasks).isFalse();
    }
}
