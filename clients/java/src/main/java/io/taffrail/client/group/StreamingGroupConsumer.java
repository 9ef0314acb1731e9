// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import static io.taffrail.client.group.Assignments.after;
import static io.taffrail.client.group.Assignments.isSame;
import static io.taffrail.client.group.Assignments.ref;

import io.taffrail.client.Admin;
import io.taffrail.client.AssignmentListener;
import io.taffrail.client.Consumer;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.ConsumerStats;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClusterMetadata;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Waits;
import io.taffrail.client.fetch.StreamingConsumer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implementation of {@link GroupConsumer}. The coordinator's changes arrive in the background, but
 * only {@link #poll} applies them to the reader. So records never belong to a grant that is newer
 * than the one under which they were read. Each carries its grant, so a late commit cannot undo a
 * reset (G1).
 *
 * <p>The monitor guards the {@link Assignments}. It is not held while the listener runs.
 */
public final class StreamingGroupConsumer implements GroupConsumer {
    private static final Logger LOG = LoggerFactory.getLogger(StreamingGroupConsumer.class);

    /** Times that a seek waits for the end of the log. It must also work without a broker. */
    private static final Duration SEEK_PATIENCE = Duration.ofSeconds(10);

    private static final Duration SEEK_PATIENCE_IN_OUTAGE = Duration.ofMillis(250);

    /** Delay before a topic that a broker does not know is read again. */
    private static final Duration UNKNOWN_TOPIC_DELAY = Duration.ofSeconds(1);

    /** Interval at which a waiting poll looks for positions that moved without records. */
    private static final long GAP_CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    private final GroupConsumerSettings settings;
    private final String groupId;
    private final Connection connection;
    private final Admin admin;
    private final Runnable onClose;
    private final StreamingConsumer reader;
    private final MemberOutputs outputs;
    private final MemberPositions positions;
    private final GroupMembership membership;
    private final GroupCommits commits;
    private final MemberStatistics statistics;
    private final LastCommits lastCommits;
    private final ReturnedRecords returned;
    private final Assignments assignments = new Assignments();
    private final Object polling = new Object();

    private final PollPace pace; // guarded by polling
    private boolean finishing; // guarded by polling
    private PolledRecords lastPoll = PolledRecords.NONE; // guarded by polling
    private long returnedCount; // guarded by polling
    private volatile long processedCount;
    private volatile Optional<TransactionInput> transactions = Optional.empty();
    private volatile boolean woken;
    private long gapsCheckedNanos = System.nanoTime(); // guarded by polling
    private volatile boolean closed; // no more polls
    private volatile boolean left; // no more commits

    /**
     * Creates a consumer. It joins the group with the first {@link #poll}.
     *
     * @param admin used to look up offsets
     * @param onClose run after the consumer was closed
     */
    public StreamingGroupConsumer(
            String groupId,
            Collection<String> topics,
            GroupConsumerSettings settings,
            Connection connection,
            Admin admin,
            Runnable onClose) {
        this.settings = settings;
        this.groupId = groupId;
        this.connection = connection;
        this.admin = admin;
        this.onClose = onClose;
        this.pace = new PollPace(settings);
        this.returned = new ReturnedRecords(groupId, topics);
        this.reader = new StreamingConsumer(settings.reading(), connection, admin, () -> {});
        this.outputs = new MemberOutputs(connection.outputs().newWatch(), groupId, reader::wakeup);
        this.positions =
                new MemberPositions(
                        groupId,
                        settings.listener() != AssignmentListener.NONE,
                        outputs,
                        reader::wakeup);
        this.membership =
                new GroupMembership(
                        connection,
                        MembershipTerms.of(
                                groupId, topics, settings, connection.settings().clientId()),
                        positions,
                        reader::wakeup);
        this.commits = new GroupCommits(connection, groupId, membership, positions, outputs);
        this.statistics =
                new MemberStatistics(
                        membership,
                        positions,
                        reader,
                        assignments,
                        new PartitionEnds(connection, admin, this::assignment));
        this.lastCommits =
                new LastCommits(connection, groupId, membership, positions, outputs, commits);
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        long timeoutNanos = Waits.nanos(timeout);
        return pollWith(
                false,
                nowNanos -> {
                    List<ConsumerRecord> records =
                            awaitRecords(nowNanos + timeoutNanos, pace.nextLimit(nowNanos), false);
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
        long timeoutNanos = Waits.nanos(timeout);
        return pollWith(true, nowNanos -> collect(nowNanos + timeoutNanos, maxRecords));
    }

    /** Polls records of the partition whose turn it is. */
    List<ConsumerRecord> pollOnePartition(long timeoutNanos, int maxRecords) {
        return pollWith(false, nowNanos -> awaitRecords(nowNanos + timeoutNanos, maxRecords, true));
    }

    /** Does what all polls share. {@code reading} gets the present time. */
    private List<ConsumerRecord> pollWith(
            boolean collects, LongFunction<List<ConsumerRecord>> reading) {
        if (Thread.holdsLock(polling)) {
            throw new IllegalStateException("cannot poll in the consumer's own listener");
        }
        synchronized (polling) {
            requireOpen();
            Waits.requireNotInterrupted(); // first, because the last records may be unfinished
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

    /**
     * Ends at a change of the assignment, because the listener must not learn of it before the
     * application has these records.
     */
    private List<ConsumerRecord> collect(long deadlineNanos, int maxRecords) {
        List<ConsumerRecord> records = new ArrayList<>(awaitRecords(deadlineNanos, 1, true));
        if (records.isEmpty() || repeatsAbortedInput()) {
            return records;
        }
        int share = Math.max(1, maxRecords / Math.max(1, assignment().size()));
        long bytes = RecordBytes.of(records);
        while (records.size() < maxRecords
                && bytes < RecordBytes.FULL_LIST
                && !woken
                && !closed
                && !positions.hasChange()) {
            Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
            List<ConsumerRecord> more;
            try {
                more = deliver(read(left, Math.min(share, maxRecords - records.size()), true));
            } catch (TaffrailException e) {
                break; // the next poll throws it. Now it would lose records that count as delivered
            }
            if (more.isEmpty() && left.isNegative()) {
                break;
            }
            records.addAll(more);
            bytes += RecordBytes.of(more);
        }
        if (records.size() < maxRecords && woken) {
            woken = false; // else it would also end all later lists of a backlog
        }
        Set<PartitionRef> lost = positions.newlyLost();
        records.removeIf(record -> lost.contains(record.partitionRef()));
        return records;
    }

    private List<ConsumerRecord> awaitRecords(
            long deadlineNanos, int maxRecords, boolean onePartition) {
        while (true) {
            outputs.throwLoss();
            membership.throwFailure();
            positions.takeChange().ifPresent(this::follow);
            if (closed) {
                return List.of();
            }
            long waitNanos = Math.min(GAP_CHECK_NANOS, deadlineNanos - System.nanoTime());
            List<ConsumerRecord> records =
                    deliver(read(Duration.ofNanos(waitNanos), maxRecords, onePartition));
            if ((records.isEmpty() || isGapCheckDue()) && passGaps()) {
                commits.commitSoon();
            }
            if (!records.isEmpty()) {
                return records;
            }
            if (woken) {
                woken = false;
                return records;
            }
            if (closed || deadlineNanos - System.nanoTime() <= 0) {
                return records;
            }
        }
    }

    /** Limits the checks of a busy member, because each looks at all its partitions. */
    private boolean isGapCheckDue() {
        long nowNanos = System.nanoTime();
        boolean due = nowNanos - gapsCheckedNanos >= GAP_CHECK_NANOS;
        gapsCheckedNanos = due ? nowNanos : gapsCheckedNanos;
        return due;
    }

    /**
     * Follows the reader over offsets that retention or compaction left without records. Returns
     * whether a position has moved.
     */
    private synchronized boolean passGaps() {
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

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the consumer is closed");
        }
    }

    /** Fails after the end of {@link #close}, during which the listener may still commit. */
    private void requireMember() {
        if (left) {
            throw new IllegalStateException("the consumer is closed");
        }
    }

    /** Reads with the consumer of {@code client.fetch}. Handles failures that will pass. */
    private List<ConsumerRecord> read(Duration timeout, int maxRecords, boolean onePartition) {
        try {
            return reader.poll(timeout, maxRecords, onePartition || repeatsAbortedInput());
        } catch (TaffrailException e) {
            if (e.is(LogError.UNKNOWN_TOPIC)) {
                pauseUnknownTopics();
            } else if (!e.retriable() || e.is(LogError.BAD_CREDENTIALS)) {
                throw e;
            }
            return List.of();
        }
    }

    /**
     * Returns whether a poll must not mix partitions. Otherwise an input that always fails would
     * abort the records of the others each time.
     */
    private synchronized boolean repeatsAbortedInput() {
        return assignments.readsAgain(
                transactions.map(TransactionInput::aborted).orElse(List.of()));
    }

    /**
     * Stops reading deleted topics until the coordinator takes their partitions from this member.
     * If a topic is new, the broker has not received its metadata yet.
     */
    private synchronized void pauseUnknownTopics() {
        reader.failures()
                .forEach(
                        (partition, why) -> {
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

    /**
     * Registers records as delivered, and returns them with their grants. Leaves out those that
     * this member may not process.
     */
    private synchronized List<ConsumerRecord> deliver(List<ConsumerRecord> records) {
        List<GrantedPosition> next = assignments.positionsAfter(records);
        next.forEach(each -> returned.add(ref(each), each));
        for (GrantedPosition refused : positions.deliver(next)) {
            stopReading(ref(refused)); // starts again at the position before these records
        }
        List<ConsumerRecord> granted = assignments.withGrants(records);
        transactions.ifPresent(input -> note(granted, input));
        return granted;
    }

    private void note(List<ConsumerRecord> records, TransactionInput input) {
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

    GroupMembership membership() {
        return membership;
    }

    MemberPositions positions() {
        return positions;
    }

    GroupCommits commits() {
        return commits;
    }

    public String groupId() {
        return groupId;
    }

    /** Leaves all commits to a transactional producer. */
    public synchronized TransactionInput commitInTransactions() {
        if (settings.autoCommit()) {
            throw new IllegalArgumentException(
                    "transactions commit for the consumer: create it withAutoCommit(false)");
        }
        if (transactions.isPresent()) {
            throw new IllegalStateException("the consumer has a transactional producer already");
        }
        positions.releaseAll(); // earlier polls are not part of a transaction
        transactions =
                Optional.of(
                        new TransactionInput(
                                membership,
                                positions,
                                outputs,
                                commits,
                                () -> transactions = Optional.empty()));
        return transactions.get();
    }

    private void requireOwnCommits() {
        requireMember();
        if (transactions.isPresent()) {
            throw new IllegalStateException(
                    "this consumer's records are committed by its transactional producer, so it"
                            + " cannot commit or seek; abort the transaction to get them again");
        }
    }

    /** Reads what is assigned now, and informs the application. */
    private void follow(MemberPositions.Assignment now) {
        Assignments.Change change;
        synchronized (this) {
            change = assignments.follow(now);
            change.stopped().forEach(reader::unassign);
            Map<PartitionRef, StartFrom> added = new LinkedHashMap<>();
            change.started()
                    .forEach((partition, position) -> added.put(partition, start(position)));
            reader.assign(added);
            reader.pause(added.keySet().stream().filter(assignments.paused()::contains).toList());
        }
        try {
            inform(change.lost(), change.revoked(), now.revoked());
        } finally {
            if (!assignments.unannounced().isEmpty()) {
                positions.lookAgain(); // so that no record comes before the listener's seek
            }
        }
    }

    private static StartFrom start(GrantedPosition position) {
        return new StartFrom.AtOffset(
                position.position().offset(),
                position.position().leaderEpoch(),
                Optional.of(position.partition().topicId()));
    }

    private void inform(
            Set<PartitionRef> lost,
            Set<PartitionRef> newlyRevoked,
            List<GrantedPosition> toRelease) {
        AssignmentListener listener = settings.listener();
        try {
            if (!lost.isEmpty()) {
                listener.onLost(lost);
            }
            if (!newlyRevoked.isEmpty()) {
                listener.onRevoked(newlyRevoked);
            }
        } finally {
            positions.announced(toRelease);
        }
        if (!assignments.unannounced().isEmpty() && !left) {
            listener.onAssigned(new LinkedHashSet<>(assignments.unannounced()));
            assignments.announced();
        }
    }

    @Override
    public synchronized Set<PartitionRef> assignment() {
        // Also after a session timeout. Else resume(assignment()) would leave them paused for ever.
        return Set.copyOf(assignments.assigned().keySet());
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
        if (!connection.outputs().isInCallback()) {
            Waits.await(commit);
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
                    .or(() -> grant(processed.partitionRef()))
                    .ifPresent(grant -> positions.processed(grant.at(after(processed))));
        }
        return commits.commit();
    }

    private synchronized Optional<GrantedPosition> grant(PartitionRef partition) {
        return assignments.newestGrant(partition);
    }

    @Override
    public void seek(PartitionRef partition, StartFrom start) {
        requireOwnCommits(); // the records before the new position count as processed (T6)
        GrantedPosition grant = requireAssigned(partition);
        StartFrom.AtOffset target = new StartOffsets(admin, partition).find(start);
        if (start instanceof StartFrom.AtOffset && mayBeBeyondEnd(grant, target)) {
            boolean isOutage = connection.channels().outageLog().failure().isPresent();
            new StartOffsets(admin, partition)
                    .checkInLog(
                            target.offset(), isOutage ? SEEK_PATIENCE_IN_OUTAGE : SEEK_PATIENCE);
        }
        move(grant, target);
    }

    /**
     * Returns false for a position of an earlier leader, because the reader follows a truncation
     * (G9).
     */
    private boolean mayBeBeyondEnd(GrantedPosition grant, StartFrom.AtOffset target) {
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

    synchronized GrantedPosition requireAssigned(PartitionRef partition) {
        return assignments.requireAssigned(partition);
    }

    @Override
    public synchronized void pause(Collection<PartitionRef> partitions) {
        assignments.pause(partitions);
        reader.pause(partitions.stream().filter(assignments::isRead).toList());
    }

    @Override
    public synchronized void resume(Collection<PartitionRef> partitions) {
        assignments.resume(partitions);
        reader.resume(partitions.stream().filter(assignments::isRead).toList());
    }

    @Override
    public synchronized Set<PartitionRef> paused() {
        return Set.copyOf(assignments.paused());
    }

    @Override
    public synchronized Consumer.Position position(PartitionRef partition) {
        GrantedPosition grant = requireAssigned(partition);
        if (assignments.isRead(partition)) {
            return reader.position(partition);
        }
        return new Consumer.Position(
                OptionalLong.empty(),
                OptionalInt.empty(),
                Optional.of(grant.partition().topicId()));
    }

    @Override
    public synchronized OptionalLong highWatermark(PartitionRef partition) {
        requireAssigned(partition);
        return assignments.isRead(partition)
                ? reader.highWatermark(partition)
                : OptionalLong.empty();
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
                .or(this::unknownPartition)
                .or(commits::lastFailure)
                .or(membership::missingTopic);
    }

    private synchronized Optional<TaffrailException> unknownPartition() {
        return assignments.firstUnknown(partition -> highWatermark(partition).isPresent());
    }

    @Override
    public synchronized ConsumerStats stats() {
        return statistics.of(!closed && membership.mayProcess(), lastFailure(), processedCount);
    }

    @Override
    public void wakeup() {
        woken = true;
        reader.wakeup();
    }

    @Override
    public void close() {
        closed = true;
        reader.wakeup();
        synchronized (polling) { // waits until poll or another close has returned
            if (finishing) {
                return;
            }
            finishing = true;
            boolean interrupted = Thread.interrupted(); // else the last commit would not be awaited
            try {
                finish();
            } finally {
                left = true;
                lastCommits.leave();
                membership.close();
                statistics.close();
                reader.close();
                onClose.run();
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    /** Gives the application a chance to commit. */
    private void finish() {
        Set<PartitionRef> partitions;
        synchronized (this) {
            partitions = new LinkedHashSet<>(assignments.assigned().keySet());
        }
        if (!partitions.isEmpty()) {
            settings.listener().onRevoked(partitions);
        }
    }
}
