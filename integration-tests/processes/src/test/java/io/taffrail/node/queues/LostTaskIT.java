// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.queues;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that one job cannot stop a worker of the Java client. */
@ExtendWith(SharedNode.class)
@Timeout(60)
@Tag("processes")
class LostTaskIT {
    @Test
    void aWorkerInterruptsALostHandlerAndOutlivesAStackOverflow(NodeProcess node)
            throws InterruptedException {
        String name = "lost-" + UUID.randomUUID();
        List<Long> begun = new ArrayList<>();
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            await(client.admin().createTopic(NewTopic.named(name).withPartitionCount(1)));
            Producer producer = client.newProducer();
            for (String job : List.of("hangs", "overflows", "stops")) {
                await(producer.send(ProducerRecord.of(name, job)));
            }
            QueueSettings settings =
                    QueueSettings.of(name)
                            .withTimeout(Duration.ofSeconds(1))
                            .withBackoff(Duration.ofSeconds(10));
            await(client.admin().createQueue(name, settings, StartFrom.earliest()));
            Runnable stop = client::close;

            client.work(
                    name,
                    task -> {
                        begun.add(task.record().offset());
                        switch (begun.size()) {
                            case 1 -> new CountDownLatch(1).await();
                            case 2 -> throw new StackOverflowError();
                            default -> stop.run();
                        }
                    },
                    1);
        }
        assertThat(begun).hasSize(3);
        assertThat(Thread.interrupted()).isFalse();
    }
}
