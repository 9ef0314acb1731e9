// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.GroupConsumer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands for groups as scripts use them. */
@ExtendWith(SharedNode.class)
@Timeout(120)
class GroupCommandsIT {
    private NodeProcess node;
    private Taffrail taffrail;

    @BeforeEach
    void connect(NodeProcess shared, @TempDir Path folder) {
        node = shared;
        taffrail = new Taffrail(folder, node.api());
    }

    private String run(String command) throws IOException {
        return taffrail.runHere(command.split(" ", -1)).requireDone().out();
    }

    @Test
    void untilEndWaitsForThePartitionOfAnotherMember() throws Exception {
        run("topic create held --partitions 1");
        run("produce held --message a");
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                GroupConsumer owner = client.newGroupConsumer("held", List.of("held"))) {
            assertThat(owner.poll(Duration.ofSeconds(60))).hasSize(1);
            FutureTask<String> command =
                    new FutureTask<>(() -> run("consume held --group held --until-end"));
            new Thread(command).start();
            try {
                Deadline.await(
                        "the command has joined",
                        () ->
                                TaffrailClient.await(client.admin().describeGroup("held"))
                                                .members()
                                                .size()
                                        == 2);
                assertThat(command).isNotDone();

                owner.commit();

                assertThat(command.get()).isEmpty();
            } finally {
                command.cancel(true);
            }
        }
    }
}
