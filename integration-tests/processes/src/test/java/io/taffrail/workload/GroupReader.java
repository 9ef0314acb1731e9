// SPDX-License-Identifier: Apache-2.0
package io.taffrail.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.client.AssignmentListener;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** Member of a group that reads a topic until it is closed, and notes what it does. */
public final class GroupReader implements AutoCloseable, AssignmentListener {
    private static final Duration LOOK_EVERY = Duration.ofMillis(100);

    private final TaffrailClient client;
    private final String topic;
    private final String name;
    private final History history;
    private final long lifeRecords;
    private final Thread thread = new Thread(this::run, "member");
    private volatile Throwable failure;
    private volatile boolean stopping;

    /**
     * Creates a member of the group that has the name of the topic.
     *
     * @param lifeRecords number of records after which it leaves and joins again
     */
    public GroupReader(
            TaffrailClient client, String topic, String name, History history, long lifeRecords) {
        this.client = client;
        this.topic = topic;
        this.name = name;
        this.history = history;
        this.lifeRecords = lifeRecords;
    }

    public void start() {
        history.readingInGroup();
        thread.start();
    }

    private void run() {
        try {
            while (!stopping) {
                oneLife();
            }
        } catch (RuntimeException | Error e) {
            failure = e;
        }
    }

    private void oneLife() {
        GroupConsumerSettings settings = GroupConsumerSettings.defaults().withListener(this);
        GroupConsumer consumer = client.newGroupConsumer(topic, List.of(topic), settings);
        Set<PartitionRef> owned;
        long lostBefore;
        try (consumer) {
            long left = lifeRecords;
            while (!stopping && left > 0) {
                for (ConsumerRecord record : consumer.poll(LOOK_EVERY)) {
                    History.Place place =
                            new History.Place(record.offset(), new String(record.value(), UTF_8));
                    history.inGroup(record.partition(), new GroupEvent.Processed(name, place));
                    left--;
                }
                LockSupport.parkNanos(LOOK_EVERY.toNanos()); // else it commits every record
            }
            owned = consumer.assignment();
            lostBefore = consumer.stats().lostPartitions();
            var _ = consumer.commitAsync(); // leaving stores the positions too
        }
        if (consumer.stats().lostPartitions() > lostBefore) { // it has learned that while leaving
            onLost(owned);
        }
    }

    @Override
    public void onAssigned(Set<PartitionRef> partitions) {
        note(partitions, new GroupEvent.Assigned(name));
    }

    @Override
    public void onRevoked(Set<PartitionRef> partitions) {
        note(partitions, new GroupEvent.Revoked(name));
    }

    @Override
    public void onLost(Set<PartitionRef> partitions) {
        note(partitions, new GroupEvent.Lost(name));
    }

    private void note(Set<PartitionRef> partitions, GroupEvent event) {
        partitions.forEach(partition -> history.inGroup(partition.partition(), event));
    }

    /** Leaves the group. Fails if the member has failed. */
    @Override
    public void close() {
        stopping = true;
        Deadline.join(thread);
        if (failure != null) {
            throw new AssertionError(name + " failed", failure);
        }
    }
}
