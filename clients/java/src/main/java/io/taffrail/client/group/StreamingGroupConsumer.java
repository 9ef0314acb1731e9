// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import static io.taffrail.client.group.MemberAssignmentState.after;

import io.taffrail.client.AssignmentListener;
import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.ConsumerStats;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.BlockingWaits;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.fetch.StreamingConsumer;
import io.taffrail.model.LogError;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * Implements {@code GroupConsumer}: it joins a group, reads the assigned partitions and commits
 * their offsets. The coordinator's changes arrive in the background, but only {@link #poll} applies
 * them, so records never belong to a grant (one assignment of a partition to a member) that is
 * newer than the one under which they were read. Each record carries its grant, so a late commit
 * cannot undo a reset of the offsets (G1).
 *
 * <p>The monitor of the {@code ReaderAssignment} is not held while the listener runs.
 */
public final class StreamingGroupConsumer implements GroupConsumer {
    /** Times that a seek waits for the end of the log. It must also work without a broker. */
    private static final Duration SEEK_PATIENCE = Duration.ofSeconds(10);

    private static final Duration SEEK_PATIENCE_IN_OUTAGE = Duration.ofMillis(250);

    private final GroupConsumerSettings settings;
    private final String groupId;
    private final ClusterConnection connection;
    private final java.util.function.Consumer<GroupConsumer> onClose;
    private final StreamingConsumer reader;
    private final MemberOutputBarrier outputs;
    private final MemberPositions positions;
    private final GroupMembership membership;
    private final GroupCommits commits;
    private final MemberStatistics statistics;
    private final ClosingCommits lastCommits;
    private final ReturnedRecords returned;
    private final ReaderAssignment readerAssignment;
    private final AssignmentNotifier listener;
    private final GroupConsumerPoller reads;
    private final Object polling = new Object();

    private final AdaptivePollLimit pace; // guarded by polling
    private boolean finishing; // guarded by polling
    private PolledRecords lastPoll = PolledRecords.NONE; // guarded by polling
    private long returnedCount; // guarded by polling
    private volatile long processedCount;
    private volatile Optional<TransactionInput> transactions = Optional.empty();
    private volatile boolean left; // no more commits

    /**
     * Creates a consumer. It joins the group with the first {@link #poll}.
     *
     * @param onClose run after the consumer was closed
     */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    public StreamingGroupConsumer(
            String groupId,
            Collection<String> topics,
            GroupConsumerSettings settings,
            ClusterConnection connection,
            java.util.function.Consumer<GroupConsumer> onClose) {
        this.settings = settings;
        this.groupId = groupId;
        this.connection = connection;
        this.onClose = onClose;
        this.pace = new AdaptivePollLimit(settings);
        this.returned = new ReturnedRecords(groupId, topics);
        this.reader = StreamingConsumer.forGroup(settings.reading(), connection);
        this.outputs =
                new MemberOutputBarrier(connection.outputs().newWatch(), groupId, reader::wakeup);
        this.positions =
                new MemberPositions(
                        groupId,
                        settings.listener() != AssignmentListener.NONE,
                        outputs,
                        reader::wakeup);
        this.membership =
                new GroupMembership(
                        connection,
                        JoinSettingsTranslator.of(
                                groupId, topics, settings, connection.settings().clientId()),
                        positions,
                        reader::wakeup);
        this.readerAssignment = new ReaderAssignment(connection, reader, positions, returned);
        this.commits = new GroupCommits(connection, groupId, membership, positions, outputs);
        this.statistics = new MemberStatistics(connection, reader, this);
        this.lastCommits =
                new ClosingCommits(connection, groupId, membership, positions, outputs, commits);
        this.listener =
                new AssignmentNotifier(
                        settings.listener(), readerAssignment, positions, () -> left);
        this.reads = new GroupConsumerPoller(this, reader, listener);
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        long timeoutNanos = BlockingWaits.nanos(timeout);
        return pollWith(
                false,
                nowNanos -> {
                    List<ConsumerRecord> records =
                            reads.awaitRecords(
                                    nowNanos + timeoutNanos, pace.nextLimit(nowNanos), false);
                    pace.returned(records.size(), System.nanoTime());
                    return records;
                });
    }

    @Override
    public List<ConsumerRecord> poll(int maxRecords, Duration timeout) {
        if (maxRecords < 1) {
            throw new IllegalArgumentException(
                    "maxRecords is " + maxRecords + ": allowed is 1 and above");
        }
        long timeoutNanos = BlockingWaits.nanos(timeout);
        return pollWith(true, nowNanos -> reads.collect(nowNanos + timeoutNanos, maxRecords));
    }

    /** Polls records of the partition whose turn it is. */
    List<ConsumerRecord> pollOnePartition(long timeoutNanos, int maxRecords) {
        return pollWith(
                false, nowNanos -> reads.awaitRecords(nowNanos + timeoutNanos, maxRecords, true));
    }

    /** Does what all polls share. {@code reading} gets the present time. */
    private List<ConsumerRecord> pollWith(
            boolean collects, LongFunction<List<ConsumerRecord>> reading) {
        if (Thread.holdsLock(polling)) {
            throw new IllegalStateException("cannot poll in the consumer's own listener");
        }
        synchronized (polling) {
            requireOpen();
            BlockingWaits
                    .requireNotInterrupted(); // first, because the last records may be unfinished
            long nowNanos = System.nanoTime();
            membership.start();
            if (settings.autoCommit()) {
                positions.processedAll();
                commits.commitSoon();
            }
            processedCount = returnedCount;
            lastPoll = PolledRecords.NONE; // in case this poll throws
            lastPoll = new PolledRecords(reading.apply(nowNanos), collects);
            returnedCount += lastPoll.size();
            return lastPoll;
        }
    }

    private void requireOpen() {
        if (reads.isClosed()) {
            throw new IllegalStateException("the consumer is closed");
        }
    }

    GroupMembership membership() {
        return membership;
    }

    MemberPositions positions() {
        return positions;
    }

    ReaderAssignment readerAssignment() {
        return readerAssignment;
    }

    MemberOutputBarrier outputs() {
        return outputs;
    }

    GroupCommits commits() {
        return commits;
    }

    Optional<TransactionInput> transactions() {
        return transactions;
    }

    StartOffsetLookup lookUp(PartitionRef partition) {
        return new StartOffsetLookup(connection, partition);
    }

    public String groupId() {
        return groupId;
    }

    /** Leaves all commits to a transactional producer. */
    public TransactionInput commitInTransactions() {
        synchronized (readerAssignment) {
            if (settings.autoCommit()) {
                throw new IllegalArgumentException(
                        "transactions commit for the consumer: create it withAutoCommit(false)");
            }
            if (transactions.isPresent()) {
                throw new IllegalStateException(
                        "the consumer has a transactional producer already");
            }
            positions.releaseAll(); // earlier polls are not part of a transaction
            transactions =
                    Optional.of(new TransactionInput(this, () -> transactions = Optional.empty()));
            return transactions.get();
        }
    }

    private void requireOwnCommits() {
        if (left) { // only after the end of close, during which the listener may still commit
            throw new IllegalStateException("the consumer is closed");
        }
        if (transactions.isPresent()) {
            throw new IllegalStateException(
                    "this consumer's records are committed by its transactional producer, so it"
                            + " cannot commit or seek; abort the transaction to get them again");
        }
    }

    @Override
    public Set<PartitionRef> assignment() {
        // Also after a session timeout. Else resume(assignment()) would leave them paused for ever.
        return readerAssignment.assigned();
    }

    @Override
    public void commit() {
        await(commitAsync());
    }

    @Override
    public void commit(ConsumerRecord processed) {
        await(commitAsync(processed));
    }

    private void await(CompletableFuture<Void> commit) {
        if (connection.outputs().isInCallback()) {
            return;
        }
        try {
            BlockingWaits.await(commit);
        } catch (TaffrailException e) {
            outputs.throwLoss(); // so that close does not throw it again
            throw e;
        }
    }

    @Override
    public CompletableFuture<Void> commitAsync() {
        requireOwnCommits();
        if (Thread.holdsLock(polling) && finishing) {
            lastCommits.processedAtClose(lastPoll);
        } else {
            positions.processedAll();
        }
        return commits.commit();
    }

    @Override
    public CompletableFuture<Void> commitAsync(ConsumerRecord processed) {
        requireOwnCommits();
        if (returned.mayCommit(processed)) {
            processed
                    .grant()
                    .or(() -> readerAssignment.newestGrant(processed.partitionRef()))
                    .ifPresent(grant -> positions.processed(grant.at(after(processed))));
        }
        return commits.commit();
    }

    @Override
    public void seek(PartitionRef partition, StartFrom start) {
        requireOwnCommits(); // the records before the new position count as processed (T6)
        GrantedPosition grant = readerAssignment.requireAssigned(partition);
        StartFrom.AtOffset target = lookUp(partition).find(start);
        if (target.topicId().filter(id -> !id.equals(grant.partition().topicId())).isPresent()) {
            throw TaffrailException.of(
                    LogError.UNKNOWN_TOPIC,
                    "cannot seek in %s, because the offset is from an earlier topic with this name"
                            .formatted(partition));
        }
        if (start instanceof StartFrom.AtOffset && readerAssignment.mayBeBeyondEnd(grant, target)) {
            boolean isOutage = connection.channels().outageLog().failure().isPresent();
            lookUp(partition)
                    .checkInLog(
                            target.offset(), isOutage ? SEEK_PATIENCE_IN_OUTAGE : SEEK_PATIENCE);
        }
        readerAssignment.move(grant, target);
    }

    @Override
    public void pause(Collection<PartitionRef> partitions) {
        readerAssignment.pause(partitions);
    }

    @Override
    public void resume(Collection<PartitionRef> partitions) {
        readerAssignment.resume(partitions);
    }

    @Override
    public Set<PartitionRef> paused() {
        return readerAssignment.paused();
    }

    @Override
    public Consumer.Position position(PartitionRef partition) {
        return readerAssignment.position(partition);
    }

    @Override
    public OptionalLong highWatermark(PartitionRef partition) {
        return readerAssignment.highWatermark(partition);
    }

    @Override
    public Optional<String> memberId() {
        return membership.memberId();
    }

    @Override
    public Optional<TaffrailException> lastFailure() {
        return membership
                .lastFailure()
                .or(reader::lastFailure)
                .or(readerAssignment::unknownPartition)
                .or(commits::lastFailure)
                .or(membership::missingTopic);
    }

    @Override
    public ConsumerStats stats() {
        synchronized (readerAssignment) {
            return statistics.of(!reads.isClosed() && membership.mayProcess(), processedCount);
        }
    }

    @Override
    public void wakeup() {
        reads.wakeup();
    }

    /** Tells the listener now what {@link #close} would report as lost. No poll may follow. */
    void reportLosses() {
        synchronized (polling) {
            if (!finishing) {
                listener.reportLosses();
            }
        }
    }

    @Override
    public void close() {
        reads.close();
        synchronized (polling) { // waits until poll or another close has returned
            if (finishing) {
                return;
            }
            finishing = true;
            boolean interrupted = Thread.interrupted(); // else the last commit would not be awaited
            try {
                listener.reportLosses();
                listener.revokeAll();
            } finally {
                left = true;
                lastCommits.leave();
                membership.close();
                statistics.close();
                reader.close();
                onClose.accept(this);
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
            outputs.throwNewLoss();
        }
    }
}
