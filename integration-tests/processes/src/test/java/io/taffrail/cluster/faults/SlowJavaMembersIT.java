// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Links;
import io.taffrail.workload.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that slow Java members make progress, also while a link is cut in one direction. */
@Tag("soak")
@Timeout(600)
class SlowJavaMembersIT {
    private static final int PARTITIONS = 3;
    private static final Duration WORK = Duration.ofMillis(50);

    private final Set<String> processed = ConcurrentHashMap.newKeySet();
    private final AtomicInteger repeated = new AtomicInteger();
    private volatile boolean stops;

    @Test
    void positionsAdvanceInEveryPartition(@TempDir Path folder) throws Exception {
        Assumptions.assumeTrue(ClusterProcesses.canRelay());
        try (ClusterProcesses cluster =
                        ClusterProcesses.start(folder, ClusterOptions.combined(3).withRelays());
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
                TaffrailClient observer = TaffrailClient.connect(cluster.bootstrap())) {
            fill(client);
            CompletableFuture<Void> first = member(client);
            Deadline.await("the first member works", () -> processed.size() > 20);
            CompletableFuture<Void> second = member(client);
            awaitProgress(observer, "with a second member");
            assertThat(repeated).hasValue(0);

            for (int[] way : new int[][] {{0, 1}, {2, 0}, {0, Links.CLIENTS}, {Links.CLIENTS, 1}}) {
                cluster.links().cut(way[0], way[1]);
                awaitProgress(observer, "while " + way[0] + " cannot send to " + way[1]);
                cluster.links().heal();
            }

            stops = true;
            CompletableFuture.allOf(first, second).join();
        }
    }

    private static void fill(TaffrailClient client) {
        TaffrailClient.await(
                client.admin().createTopic(NewTopic.named("t").withPartitionCount(PARTITIONS)));
        try (Producer producer = client.newProducer()) {
            for (int n = 0; n < 30_000; n++) {
                var _ = producer.send(ProducerRecord.of("t", "v").withPartition(n % PARTITIONS));
            }
        }
    }

    private CompletableFuture<Void> member(TaffrailClient client) {
        GroupConsumer consumer = client.newGroupConsumer("g", List.of("t"));
        return CompletableFuture.runAsync(() -> work(consumer), task -> new Thread(task).start());
    }

    private void work(GroupConsumer consumer) {
        while (!stops) {
            for (ConsumerRecord record : consumer.poll(Duration.ofSeconds(1))) {
                LockSupport.parkNanos(WORK.toNanos());
                if (!processed.add(record.toString())) {
                    repeated.incrementAndGet();
                }
            }
        }
    }

    /** Waits until each position has moved by more than the records of one poll. */
    private static void awaitProgress(TaffrailClient observer, String when) throws Exception {
        List<GroupProgress> before = positions(observer);
        Deadline.await(
                "all positions advance " + when,
                () -> {
                    List<GroupProgress> now = positions(observer);
                    return IntStream.range(0, PARTITIONS)
                            .allMatch(n -> now.get(n).offset() > before.get(n).offset() + 100);
                });
    }

    private static List<GroupProgress> positions(TaffrailClient observer) {
        return TaffrailClient.await(observer.admin().describeGroup("g")).partitions();
    }
}
