// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import static io.taffrail.client.group.MemberAssignmentState.after;
import static io.taffrail.client.group.MemberAssignmentState.isSame;
import static io.taffrail.client.group.MemberAssignmentState.ref;

import com.google.common.collect.ImmutableSet;
import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.ClusterMetadata;
import io.taffrail.client.fetch.StreamingConsumer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the {@code StreamingConsumer} inside a group consumer (the reader) read the partitions that
 * the group has assigned. It owns the {@code MemberAssignmentState}, and only this class assigns,
 * moves and pauses the reader's partitions.
 *
 * <p>Thread-safe: the polling thread, the application's other threads and the client's timer call
 * it. Its monitor also keeps the consumer's transactions in step with the records that it delivers.
 * The partitions that are not yet announced to the listener need no lock, because only the polling
 * thread uses them.
 */
final class ReaderAssignment {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderAssignment.class);

    /** Delay before a topic that a broker does not know is read again. */
    private static final Duration UNKNOWN_TOPIC_DELAY = Duration.ofSeconds(1);

    private final ClusterConnection connection;
    private final StreamingConsumer reader;
    private final MemberPositions positions;
    private final ReturnedRecords returned;
    private final MemberAssignmentState assignments = new MemberAssignmentState();

    ReaderAssignment(
            ClusterConnection connection,
            StreamingConsumer reader,
            MemberPositions positions,
            ReturnedRecords returned) {
        this.connection = connection;
        this.reader = reader;
        this.positions = positions;
        this.returned = returned;
    }

    /** Reads what is assigned now. Returns the change, of which the application must learn. */
    synchronized MemberAssignmentState.Change follow(MemberPositions.Assignment now) {
        MemberAssignmentState.Change change = assignments.follow(now);
        change.stopped().forEach(reader::unassign);
        Map<PartitionRef, StartFrom> added = new LinkedHashMap<>();
        change.started().forEach((partition, position) -> added.put(partition, start(position)));
        reader.assign(added);
        reader.pause(added.keySet().stream().filter(assignments.paused()::contains).toList());
        return change;
    }

    /** Returns the partitions to report as lost. For a reader that is closing. */
    synchronized Set<PartitionRef> lose(List<GrantedPosition> grants) {
        return assignments.lose(grants);
    }

    private static StartFrom start(GrantedPosition position) {
        return new StartFrom.AtOffset(
                position.position().offset(),
                position.position().leaderEpoch(),
                Optional.of(position.partition().topicId()));
    }

    /** Returns the assigned partitions for which the listener has not returned yet. */
    Set<PartitionRef> unannounced() {
        return assignments.unannounced();
    }

    /** Notes that the listener has returned for all assigned partitions. */
    void announced() {
        assignments.announced();
    }

    synchronized Set<PartitionRef> assigned() {
        return ImmutableSet.copyOf(assignments.assigned().keySet());
    }

    synchronized GrantedPosition requireAssigned(PartitionRef partition) {
        return assignments.requireAssigned(partition);
    }

    /** Returns the newest grant under which the application received records of a partition. */
    synchronized Optional<GrantedPosition> newestGrant(PartitionRef partition) {
        return assignments.newestGrant(partition);
    }

    /** Returns whether the reader has started a partition at or before one of these positions. */
    synchronized boolean readsAgain(Collection<GrantedPosition> aborted) {
        return assignments.readsAgain(aborted);
    }

    /**
     * Registers records as delivered, and returns them with their grants. Leaves out those that
     * this member may not process.
     */
    synchronized List<ConsumerRecord> deliver(List<ConsumerRecord> records) {
        List<GrantedPosition> next = assignments.positionsAfter(records);
        next.forEach(each -> returned.add(ref(each), each));
        for (GrantedPosition refused : positions.deliver(next)) {
            stopReading(ref(refused)); // starts again at the position before these records
        }
        return assignments.withGrants(records);
    }

    /** Adds delivered records to the input of the present transaction. */
    synchronized void note(List<ConsumerRecord> records, TransactionInput input) {
        int first = 0;
        for (int n = 0; n < records.size(); n++) {
            PartitionRef partition = records.get(n).partitionRef();
            if (n + 1 == records.size() || !records.get(n + 1).partitionRef().equals(partition)) {
                input.polled(
                        assignments.assigned().get(partition),
                        records.get(first).offset(),
                        assignments.read().get(partition).at(after(records.get(n))));
                first = n + 1;
            }
        }
    }

    /**
     * Follows the reader over offsets that retention or compaction left without records. Returns
     * whether a position has moved.
     */
    synchronized boolean passGaps() {
        boolean moved = false;
        for (var each : assignments.read().entrySet()) {
            Consumer.Position at = reader.position(each.getKey());
            if (at.offset().isPresent()) {
                LogPosition to = new LogPosition(at.offset().getAsLong(), at.leaderEpoch());
                moved |= positions.passGap(each.getValue().at(to));
            }
        }
        return moved;
    }

    /**
     * Stops reading deleted topics until the coordinator takes their partitions from this member.
     * If a topic is new, the broker has not received its metadata yet.
     */
    synchronized void pauseUnknownTopics() {
        reader.failures()
                .forEach((partition, why) -> {
                    if (why.is(LogError.UNKNOWN_TOPIC) && !dropUnknownEpoch(partition)) {
                        assignments.markUnknown(partition, why);
                        stopReading(partition);
                    }
                });
        connection.later(UNKNOWN_TOPIC_DELAY, positions::lookAgain);
    }

    /**
     * Continues at the offset alone if the position has a leader epoch that the partition never
     * had, which brokers report as an unknown topic (P14). Returns whether that is the case.
     */
    private boolean dropUnknownEpoch(PartitionRef partition) {
        Consumer.Position at = reader.position(partition);
        int epoch = at.leaderEpoch().orElse(-1);
        ClusterMetadata metadata = connection.metadata();
        boolean isSameTopic =
                metadata.known(partition.topic())
                        .map(topic -> TopicId.parse(topic.topicId()))
                        .equals(at.topicId());
        if (!isSameTopic
                || metadata.leader(partition).filter(leader -> leader.epoch() < epoch).isEmpty()) {
            return false;
        }
        long offset = at.offset().orElseThrow();
        LOG.warn(
                "{}: the group's position has leader epoch {}, which never existed; continuing at"
                        + " offset {}. Reset the group if its position does not advance",
                partition,
                epoch,
                offset);
        reader.seek(partition, new StartFrom.AtOffset(offset, OptionalInt.empty(), at.topicId()));
        return true;
    }

    private void stopReading(PartitionRef partition) {
        if (assignments.stopReading(partition)) {
            reader.unassign(partition);
        }
    }

    synchronized Optional<TaffrailException> unknownPartition() {
        return assignments.firstUnknown(partition -> highWatermark(partition).isPresent());
    }

    /**
     * Returns false for a position of an earlier leader, because the reader follows a truncation
     * (G9).
     */
    boolean mayBeBeyondEnd(GrantedPosition grant, StartFrom.AtOffset target) {
        PartitionRef partition = ref(grant);
        int epoch = target.leaderEpoch().orElse(Integer.MAX_VALUE);
        return target.offset()
                        > Math.max(grant.position().offset(), highWatermark(partition).orElse(0))
                && connection
                        .metadata()
                        .leader(partition)
                        .filter(leader -> leader.epoch() > epoch)
                        .isEmpty();
    }

    synchronized void move(GrantedPosition grant, StartFrom.AtOffset target) {
        PartitionRef partition = ref(grant);
        if (!isSame(requireAssigned(partition), grant)) {
            return; // a reset during the lookup counts (G1)
        }
        GrantedPosition to = grant.at(new LogPosition(target.offset(), target.leaderEpoch()));
        positions.seek(to);
        if (assignments.isRead(partition)) {
            reader.seek(partition, start(to));
        }
    }

    synchronized void pause(Collection<PartitionRef> partitions) {
        assignments.pause(partitions);
        reader.pause(partitions.stream().filter(assignments::isRead).toList());
    }

    synchronized void resume(Collection<PartitionRef> partitions) {
        assignments.resume(partitions);
        reader.resume(partitions.stream().filter(assignments::isRead).toList());
    }

    synchronized Set<PartitionRef> paused() {
        return Set.copyOf(assignments.paused());
    }

    synchronized Consumer.Position position(PartitionRef partition) {
        GrantedPosition grant = requireAssigned(partition);
        if (assignments.isRead(partition)) {
            return reader.position(partition);
        }
        return new Consumer.Position(
                OptionalLong.empty(),
                OptionalInt.empty(),
                Optional.of(grant.partition().topicId()));
    }

    synchronized OptionalLong highWatermark(PartitionRef partition) {
        requireAssigned(partition);
        return fetchedEnd(partition);
    }

    /** Returns the high watermark of the last response, or empty if the partition is not read. */
    synchronized OptionalLong fetchedEnd(PartitionRef partition) {
        return assignments.isRead(partition)
                ? reader.highWatermark(partition)
                : OptionalLong.empty();
    }
}
