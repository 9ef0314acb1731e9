// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.Taffrail;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Two recovery points in the store of {@link ReleasedData}. Only the first has the topic {@value
 * #DELETED}. The second has all data except the {@link RecordedQueue} and what is only in the
 * journal.
 */
final class RecordedBackups {
    private static final String DELETED = "deleted";
    private static final List<String> VALUES = List.of("first", "second");

    private RecordedBackups() {}

    static void writeFirst(NodeProcess node, ReleasedBuild released) throws Exception {
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                Producer producer = client.newProducer()) {
            await(client.admin().createTopic(NewTopic.named(DELETED)));
            VALUES.forEach(value -> await(producer.send(ProducerRecord.of(DELETED, value))));
            takePoint(node, released);
            await(client.admin().deleteTopic(DELETED));
        }
    }

    static void takePoint(NodeProcess node, ReleasedBuild released) throws Exception {
        ReleasedBuild.Outcome outcome = released.run(node.api(), "backup", "now");
        assertThat(outcome.exitCode()).as(outcome.out()).isZero();
    }

    private static String run(NodeProcess node, String... arguments) throws IOException {
        return new Taffrail(node.data().getParent(), node.api())
                .runHere(arguments)
                .requireDone()
                .out();
    }

    static void check(NodeProcess node) throws IOException {
        requireWholePoints(node, 2);
    }

    /** Checks that the node lists that many points, and that each has all its objects. */
    private static void requireWholePoints(NodeProcess node, int count) throws IOException {
        List<String> times = new ArrayList<>();
        for (String line : run(node, "backup", "list", "-o", "json").lines().toList()) {
            times.add(new ObjectMapper().readTree(line).get("time").asText());
        }
        assertThat(times).hasSize(count).doesNotHaveDuplicates();
        for (String time : times) {
            run(node, "backup", "verify", RecordedTier.store(node.data()).toString(), "--at", time);
        }
    }

    /** Restores a topic from the first point, and takes a point that builds on the second. */
    static void restoreDeletedTopicAndContinue(NodeProcess node) throws IOException {
        run(node, "cluster", "restore", "--topic", DELETED, "--yes");
        assertThat(ReleasedData.values(node, DELETED)).isEqualTo(VALUES);
        run(node, "backup", "now");
        requireWholePoints(node, 3);
    }

    /** Restores the second point in a new cluster. */
    static void takeOver(NodeProcess node) throws IOException {
        run(node, "cluster", "restore", "--take-over", "--yes");
    }
}
