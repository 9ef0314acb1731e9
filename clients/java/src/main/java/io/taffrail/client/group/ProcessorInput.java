// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.AssignmentListener;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.model.group.GrantedPosition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * Supplies a processor with records from a group consumer, and commits the processor's progress. It
 * reads only the partitions that the processor wants, queues changes of the assignment, and keeps a
 * revoked partition until {@link #release}. For one thread, except {@link #consumer} and {@link
 * #abandon}.
 */
public final class ProcessorInput {
    /** Records of one partition that are decoded at a time. */
    private static final int MAX_RECORDS = 500;

    /** Kinds of changes, as in {@link AssignmentListener}. */
    public enum Kind {
        ASSIGNED,
        REVOKED,
        LOST
    }

    /**
     * Change of the assignment.
     *
     * @param grant grant of an assigned partition
     */
    public record Change(Kind kind, PartitionRef partition, Optional<GrantedPosition> grant) {}

    private final StreamingGroupConsumer consumer;
    private final int maxRecords;

    // The thread that closes the consumer calls the listener too.
    private final Queue<Change> changes = new ConcurrentLinkedQueue<>();
    private final Set<PartitionRef> wanted = ConcurrentHashMap.newKeySet();
    private final Map<PartitionRef, ConsumerRecord> finished = new ConcurrentHashMap<>();
    private volatile boolean abandoned;

    public ProcessorInput(
            String groupId,
            Collection<String> topics,
            GroupConsumerSettings settings,
            ClusterConnection connection,
            Consumer<GroupConsumer> onClose) {
        this.maxRecords = Math.min(MAX_RECORDS, settings.reading().maxPollRecords());
        this.consumer =
                new StreamingGroupConsumer(
                        groupId,
                        topics,
                        settings.withAutoCommit(false).withListener(new Changes()),
                        connection,
                        onClose);
    }

    public GroupConsumer consumer() {
        return consumer;
    }

    public String groupId() {
        return consumer.groupId();
    }

    /** Returns records of one wanted partition. Returns early after a change. */
    public List<ConsumerRecord> take(long timeoutNanos) {
        try {
            return consumer.pollOnePartition(timeoutNanos, maxRecords);
        } catch (IllegalStateException e) {
            if (!abandoned) {
                throw e;
            }
            return List.of(); // the client has closed the consumer
        }
    }

    /** Returns the failure of an output because of which the member commits nothing more. */
    public Optional<TaffrailException> loss() {
        return consumer.outputs().loss();
    }

    /** Removes and returns the oldest change, or null if there is none. */
    public Change nextChange() {
        return changes.poll();
    }

    /** Queues the losses since the last {@link #take}, for a processor that ends. */
    public void findLosses() {
        consumer.reportLosses();
    }

    public void setWanted(PartitionRef partition, boolean isWanted) {
        if (isWanted && wanted.add(partition)) {
            consumer.resume(List.of(partition));
        } else if (!isWanted && wanted.remove(partition)) {
            consumer.pause(List.of(partition));
        }
    }

    /** Returns false while the partitions may have other owners (G4). */
    public boolean mayProcess() {
        return consumer.membership().mayProcess();
    }

    /** Counts these records and all before them as processed. */
    public void processed(List<ConsumerRecord> lastRecords) {
        if (abandoned) {
            return;
        }
        for (ConsumerRecord last : lastRecords) {
            consumer.positions()
                    .processed(last.grant().orElseThrow().at(MemberAssignmentState.after(last)));
            finished.remove(last.partitionRef(), last);
        }
    }

    /**
     * Notes progress for {@link #abandon}, in case the next handler never returns. Cheaper than
     * {@link #processed}.
     */
    public void finishedInOrder(ConsumerRecord record) {
        finished.put(record.partitionRef(), record);
    }

    /** Commits in the background, also what an earlier commit failed to store. */
    public void commitSoon() {
        if (!abandoned) {
            consumer.commits().commitSoon();
        }
    }

    public void release(Collection<GrantedPosition> grants) {
        consumer.positions().release(grants);
    }

    /**
     * Moves an assigned partition to an offset.
     *
     * @throws TaffrailException with OFFSET_OUT_OF_RANGE beyond the end of the log, where the group
     *     would commit records that do not exist yet
     */
    public void startAt(PartitionRef partition, long offset) {
        GrantedPosition grant = consumer.readerAssignment().requireAssigned(partition);
        long committed = grant.position().offset();
        if (offset > committed) {
            consumer.lookUp(partition).requireInLog(offset);
        }
        if (offset != committed) { // else the position keeps its leader epoch
            consumer.readerAssignment()
                    .move(grant, new StartFrom.AtOffset(offset, OptionalInt.empty()));
        }
    }

    /** Ignores all further progress, because handlers may fail for want of the closing client. */
    public void abandon() {
        processed(List.copyOf(finished.values()));
        abandoned = true;
    }

    private final class Changes implements AssignmentListener {
        @Override
        public void onAssigned(Set<PartitionRef> partitions) {
            consumer.pause(partitions);
            for (PartitionRef partition : partitions) {
                GrantedPosition grant = consumer.readerAssignment().requireAssigned(partition);
                consumer.positions().hold(grant);
                add(new Change(Kind.ASSIGNED, partition, Optional.of(grant)));
            }
        }

        @Override
        public void onRevoked(Set<PartitionRef> partitions) {
            partitions.forEach(each -> add(new Change(Kind.REVOKED, each, Optional.empty())));
        }

        @Override
        public void onLost(Set<PartitionRef> partitions) {
            partitions.forEach(each -> add(new Change(Kind.LOST, each, Optional.empty())));
        }

        private void add(Change change) {
            wanted.remove(change.partition());
            changes.add(change);
            consumer.wakeup();
        }
    }
}
