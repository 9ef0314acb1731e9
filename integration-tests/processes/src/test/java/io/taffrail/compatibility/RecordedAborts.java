// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.Writer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.StubTransactions;
import io.taffrail.node.load.NodeChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Topic in {@link ReleasedData} whose aborted ranges have left the memory and the snapshots,
 * because their segments are closed (T14). Each round has an aborted transaction and a committed
 * one, and fills more than a segment.
 */
final class RecordedAborts {
    /** Name of the topic, and of the writers' group. */
    static final String TOPIC = "aborts";

    /** Number of rounds that the released build wrote. */
    static final int ROUNDS = 2;

    /** Settings with which each round closes a segment. */
    static final Map<String, String> SETTINGS =
            Map.of("segment.bytes", "1024", "retention.ms", "-1");

    private static final String PADDING = ".".repeat(400);

    private RecordedAborts() {}

    static void write(NodeProcess node) throws Exception {
        write(node, NewTopic.named(TOPIC).withConfigs(SETTINGS));
    }

    /** Creates a topic, and writes the recorded rounds to it. */
    static void write(NodeProcess node, NewTopic topic) throws Exception {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            TaffrailClient.await(client.admin().createTopic(topic));
        }
        for (int round = 0; round < ROUNDS; round++) {
            writeRound(node, topic.topic(), round);
        }
    }

    /** Writes five entries. The aborted range spans the committed transaction. */
    static void writeRound(NodeProcess node, String topic, int round) throws Exception {
        try (NodeChannel channel = NodeChannel.to(node)) {
            StubTransactions log = new StubTransactions(channel.channel(), topic);
            Writer aborted = log.begin("aborted" + PADDING);
            log.commit(log.begin(committed(round)));
            log.append(aborted, "aborted" + PADDING);
            log.abort(aborted);
            log.settle();
        }
    }

    private static String committed(int round) {
        return "committed " + round + PADDING;
    }

    /** Checks that a reader gets exactly the committed values of that many rounds. */
    static void requireCommitted(NodeProcess node, String topic, int rounds) {
        assertThat(ReleasedData.read(node, topic))
                .map(record -> new String(record.value(), UTF_8))
                .isEqualTo(IntStream.range(0, rounds).mapToObj(RecordedAborts::committed).toList());
    }

    /** Returns the listing of the files with aborted ranges, and fails if there are none. */
    static List<String> files(Path data) throws IOException {
        List<String> files =
                DirectoryListing.of(ReleasedJson.log(data, TOPIC)).stream()
                        .filter(line -> line.contains(".aborts "))
                        .toList();
        assertThat(files).as("files with aborted ranges").isNotEmpty();
        return files;
    }

    static void check(NodeProcess node) {
        requireCommitted(node, TOPIC, ROUNDS);
    }

    /** Checks that old and new ranges together hide the aborted records. */
    static void continueWriting(NodeProcess node) throws Exception {
        writeRound(node, TOPIC, ROUNDS);
        requireCommitted(node, TOPIC, ROUNDS + 1);
    }
}
