// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.api.v1.DescribeTopicResponse;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListTopicsRequest;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.node.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Creates and uses many partitions on one node, and restarts it after a clean stop and after a
 * crash. Soak tests do it with a thousand partitions.
 */
class ManyPartitionsTest {
    private static final String TOPIC = "many";
    private static final int BATCH_RECORDS = 5;
    private static final Duration READ = Duration.ofSeconds(90);
    private static final RecordBatch BATCH = Batches.random(4, BATCH_RECORDS, 200);

    /** Limit for each step: about thirty times what an idle machine with two cores needs. */
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static final long LIMIT_HEAP_BYTES_PER_PARTITION = 64 << 10;

    @TempDir Path folder;
    private int partitions;

    private interface Step {
        void run() throws IOException;
    }

    @Test
    @Tag("soak")
    void partitionsAreUsableAfterAStopAndACrash() throws IOException {
        use(250);
    }

    @Test
    @Tag("soak")
    void aThousandPartitionsAreUsableAfterAStopAndACrash() throws IOException {
        use(1000);
    }

    private void use(int count) throws IOException {
        partitions = count;
        try (NodeProcess node = NodeProcess.start(folder, "disk.reserve.bytes=0")) {
            try (NodeChannel channel = NodeChannel.to(node)) {
                NodeFigures before = NodeFigures.afterCollection(node);
                timed("create", () -> channel.createTopic(TOPIC, partitions));
                timed("first append to each", () -> appendToAll(channel));
                NodeFigures used = NodeFigures.afterCollection(node);
                printPerPartition(before, used, node);
                assertThat((used.heapBytes() - before.heapBytes()) / partitions)
                        .isLessThan(LIMIT_HEAP_BYTES_PER_PARTITION);
                timed("append to each", () -> appendToAll(channel));
                timed("list", () -> requireEnds(channel, 2));
                timed("describe", () -> requireDescribed(channel));
            }
            assertThat(node.log()).as("it is at work, not away").doesNotContain("is fenced");
            timed("clean stop", () -> assertThat(node.terminate()).isZero());
            timed("start after it", node::start);
            try (NodeChannel channel = NodeChannel.to(node)) {
                requireEnds(channel, 2);
                timed("append to each", () -> appendToAll(channel));
            }
            assertThat(node.log()).as("it is at work, not away").doesNotContain("is fenced");
            node.kill();
            timed("start after a crash", node::start);
            try (NodeChannel channel = NodeChannel.to(node)) {
                requireEnds(channel, 3);
                timed("append to each", () -> appendToAll(channel));
                timed("read all", () -> readAll(channel, 4));
                requireDescribed(channel);
            }
        }
    }

    private void timed(String what, Step step) throws IOException {
        long begun = System.nanoTime();
        step.run();
        Duration took = Duration.ofNanos(System.nanoTime() - begun);
        System.out.printf("[load] %d partitions, %s: %d ms%n", partitions, what, took.toMillis());
        assertThat(took).as(what).isLessThan(LIMIT);
    }

    private void printPerPartition(NodeFigures before, NodeFigures used, NodeProcess node)
            throws IOException {
        System.out.printf(
                "[load] %d partitions: %d bytes of heap each, %d of direct buffers, %d resident, %.1f"
                        + " open files%n",
                partitions,
                (used.heapBytes() - before.heapBytes()) / partitions,
                (used.directBytes() - before.directBytes()) / partitions,
                (used.residentBytes() - before.residentBytes()) / partitions,
                node.metric("process_files_open_files") / partitions);
    }

    private void appendToAll(NodeChannel channel) {
        try (AppendStream producer = new AppendStream(channel, TOPIC)) {
            for (int partition = 0; partition < partitions; partition++) {
                producer.append(partition, BATCH);
            }
            producer.flush();
        }
    }

    private void requireEnds(NodeChannel channel, int appends) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        for (int partition = 0; partition < partitions; partition++) {
            request.addQueries(
                    OffsetQuery.newBuilder()
                            .setTopic(TOPIC)
                            .setPartition(partition)
                            .setAnchor(Anchor.ANCHOR_LATEST));
        }
        assertThat(channel.log().listOffsets(request.build()).getResultsList())
                .hasSize(partitions)
                .allMatch(result -> !result.hasError())
                .extracting(OffsetResult::getPosition)
                .allMatch(end -> end.getOffset() == (long) appends * BATCH_RECORDS);
    }

    private void requireDescribed(NodeChannel channel) {
        assertThat(
                        channel.admin()
                                .listTopics(ListTopicsRequest.getDefaultInstance())
                                .getTopicsList())
                .anyMatch(topic -> topic.getPartitionCount() == partitions);
        DescribeTopicRequest.Builder request =
                DescribeTopicRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setIncludeProgress(true)
                        .setPageSize(100);
        int described = 0;
        do {
            DescribeTopicResponse page = channel.admin().describeTopic(request.build());
            described += page.getTopic().getPartitionsCount();
            assertThat(page.getTopic().getPartitionsList()).allMatch(each -> each.hasLeaderId());
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        assertThat(described).isEqualTo(partitions);
    }

    private void readAll(NodeChannel channel, int appends) {
        try (ReadStream reader = new ReadStream(channel)) {
            reader.takeAll();
            for (int partition = 0; partition < partitions; partition++) {
                reader.grantBack(partition + 1);
                reader.open(partition + 1, TOPIC, partition, ReadStream.earliest(), 1 << 20);
            }
            long all = (long) partitions * appends * BATCH_RECORDS;
            reader.await("all records", READ, () -> reader.records() == all);
        }
    }
}
