// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.queues;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.Task;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.QueueSettings;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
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

    @Test
    void aHandlerThatReturnsAtItsInterruptRunsAgain(NodeProcess node) throws InterruptedException {
        List<Integer> attempts = new ArrayList<>();
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            Runnable stop = client::close;
            client.work(
                    queueOfOne(client, Duration.ofSeconds(1)),
                    task -> {
                        attempts.add(task.attempt());
                        if (task.attempt() > 1) {
                            stop.run();
                            return;
                        }
                        try {
                            new CountDownLatch(1).await();
                        } catch (InterruptedException e) {
                            Thread.currentThread().interrupt();
                        }
                    },
                    1);
        }
        assertThat(attempts).containsExactly(1, 2);
    }

    @Test
    void aWorkerThatStopsWhileItOpensSpendsNoAttempt(NodeProcess node) throws InterruptedException {
        List<Integer> attempts = new ArrayList<>();
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            String name = queueOfOne(client, Duration.ofHours(1));
            for (int i = 0; i < 10; i++) {
                CompletableFuture.delayedExecutor(
                                100L * i * i, TimeUnit.MICROSECONDS, Runnable::run)
                        .execute(Thread.currentThread()::interrupt);
                assertThatThrownBy(
                                () -> client.work(name, task -> new CountDownLatch(1).await(), 1))
                        .isInstanceOf(InterruptedException.class);
            }
            Runnable stop = client::close;
            client.work(
                    name,
                    task -> {
                        attempts.add(task.attempt());
                        stop.run();
                    },
                    1);
        }
        assertThat(attempts).containsExactly(1);
    }

    @Test
    void anInterruptedWorkerReleasesTheTaskOfAHandlerThatReturns(NodeProcess node) {
        List<Integer> attempts = new ArrayList<>();
        Task.Handler interrupted =
                task -> {
                    attempts.add(task.attempt());
                    Thread.currentThread().interrupt();
                };
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString())) {
            String name = queueOfOne(client, Duration.ofHours(1));
            for (int i = 0; i < 2; i++) {
                assertThatThrownBy(() -> client.work(name, interrupted, 1))
                        .isInstanceOf(InterruptedException.class);
            }
        }
        assertThat(attempts).containsExactly(1, 1);
    }

    private static String queueOfOne(TaffrailClient client, Duration timeout) {
        String name = "lost-" + UUID.randomUUID();
        await(client.admin().createTopic(NewTopic.named(name).withPartitionCount(1)));
        await(client.newProducer().send(ProducerRecord.of(name, "job")));
        QueueSettings settings =
                QueueSettings.of(name).withTimeout(timeout).withBackoff(Duration.ofMillis(200));
        await(client.admin().createQueue(name, settings, StartFrom.earliest()));
        return name;
    }
}
