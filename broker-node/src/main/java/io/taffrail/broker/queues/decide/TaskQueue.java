// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.Hold;
import io.taffrail.broker.coordinator.state.Moment;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.StoredTask.State;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Work queue at its coordinator, which passes each event to the part that decides about it. After
 * events, its owner calls {@link #deal}, {@link #takeReads} and {@link #takeDeadLetters}.
 */
public final class TaskQueue {
    private final String name;
    private final Grants grants;
    private final QueueMemory.Accounts memory;
    private final Workers workers;
    private final TaskTable table;
    private final Scheduling scheduling;
    private final Feeding feeding;
    private final InheritedReservations inherited;
    private final Dealing dealing;
    private final Settlements settlements;
    private final Jobs jobs;
    private final Burials burials;
    private final Lanes lanes;
    private final QueueWrites writes;

    TaskQueue(
            String name,
            QueueRecord.Entry entry,
            Grants grants,
            QueueMemory.Accounts memory,
            Moment now) {
        this.name = name;
        this.grants = grants;
        this.memory = memory;
        this.workers = new Workers(memory);
        this.table = new TaskTable(entry, memory, workers, now.wallMs());
        this.scheduling = new Scheduling(table);
        this.feeding = new Feeding(table, scheduling, workers, memory.records());
        this.inherited = new InheritedReservations(table, workers, feeding, now.ms());
        this.dealing =
                new Dealing(
                        table, scheduling, workers, feeding, grants, inherited, memory.records());
        this.settlements = new Settlements(table, workers, grants);
        this.jobs = new Jobs(table, workers, feeding, inherited);
        this.burials = new Burials(table);
        this.lanes = new Lanes(table, feeding, inherited, grants, memory);
        this.writes = new QueueWrites(name, entry, table, lanes, memory);
    }

    Lanes lanes() {
        return lanes;
    }

    QueueWrites writes() {
        return writes;
    }

    /** Calls {@link Totals#uncount}. */
    void uncount(QueueRecord.Entry before, boolean isOfDeadTopic) {
        table.totals().uncount(before, isOfDeadTopic);
    }

    // Workers

    /** Lets a poll wait for {@link #deal}. Returns why it must not. */
    public Optional<LogFailure> poll(Poll poll, Moment now) {
        Optional<LogFailure> refusal =
                grants.refusalOf(poll.received()).or(() -> workers.attend(poll, now.ms()));
        if (refusal.isEmpty()) {
            inherited.onPoll(poll, now.ms());
        }
        return refusal;
    }

    /**
     * Ends a worker's stream, whose poll gets no answer.
     *
     * @param mayRun false if the worker's connection was closed
     */
    public void leave(Holder holder, long stream, boolean mayRun, Moment now) {
        workers.leave(holder, stream, mayRun, now.ms());
    }

    /** Returns why an outcome does not count, or empty if it does or has counted before (Q5). */
    public Optional<LogFailure> settle(
            TaskId id, Outcome outcome, Optional<String> principal, Moment now) {
        table.at(now.wallMs());
        inherited.onOutcome(id, principal, now.ms());
        return settlements.settle(id, outcome, principal);
    }

    /** Lets the lost tasks that a worker still runs take its room again (Q3). */
    public void onRunning(Holder holder, Grant received, List<TaskId> running) {
        workers.claimLosses(holder, received, running.stream().filter(this::mayBeLost).toList());
    }

    private boolean mayBeLost(TaskId id) {
        Lane lane = table.lanes().get(id.partition());
        Task task = lane == null ? null : lane.open.get(id.offset());
        boolean isHeld = task != null && task.state == State.HELD && task.grant.equals(id.grant());
        return !isHeld && id.grant().isAfter(Grant.NONE) && !id.grant().isAfter(grants.last());
    }

    /** Gives a worker no more tasks, and releases those after {@code received}. */
    public void stop(Holder holder, Grant received, Moment now) {
        inherited.onStop(holder, received, now.ms());
        settlements.stop(holder, received);
    }

    /** Ends leases and attempts whose time is over. Must be called several times a second. */
    public void tick(Moment now) {
        table.at(now.wallMs());
        lanes.startNewPartitions();
        boolean hadWorkers = hasWorkers();
        settlements.expire(now.ms());
        if (hadWorkers && !hasWorkers()) {
            feeding.rest();
        }
    }

    /** Returns the answers to polls. */
    public List<Delivery> deal(Moment now) {
        table.at(now.wallMs());
        return dealing.deal(now.ms());
    }

    // Records

    /** Returns whether many unread records are in memory. */
    public boolean hasBacklog() {
        return feeding.hasBacklog();
    }

    /**
     * Returns the reads that must begin now.
     *
     * @param spareReads number of reads of tasks that may begin beside the first of each partition
     */
    public List<Read> takeReads(Moment now, int spareReads) {
        return feeding.takeReads(now.ms(), spareReads);
    }

    public void onRead(Read read, Read.Result result, Moment now) {
        feeding.onRead(read, result, now.ms());
    }

    /**
     * Returns the next read that counts the unread records of a partition, if one is needed (Q15).
     */
    public Optional<Read> nextCensusRead(PartitionId partition, long stableEnd) {
        return Optional.ofNullable(table.lanes().get(partition))
                .flatMap(lane -> lane.nextCensusRead(stableEnd, hasWorkers()));
    }

    /** Takes the answer to that read. Returns whether another read may add more. */
    public boolean onCensusRead(Read read, Read.Result result) {
        Lane lane = table.lanes().get(read.partition());
        return lane != null && lane.onCensusRead(read, result, settings());
    }

    /** Takes a log start that the partition's leader reports, also while no worker runs (Q12). */
    public void onLogStart(PartitionId partition, long offset) {
        Optional.ofNullable(table.lanes().get(partition))
                .ifPresent(lane -> feeding.onLogStart(lane, offset));
    }

    /**
     * Takes an end that the partition's leader reports, so that a deletion can be counted (Q12).
     */
    public void onEnd(PartitionId partition, long offset) {
        Optional.ofNullable(table.lanes().get(partition))
                .ifPresent(lane -> table.see(lane, lane.seen().withEnd(offset)));
    }

    /**
     * Takes the present policy of the queue's topic. Gaps that compaction may have left count as
     * expired (Q12).
     */
    public void onPolicy(boolean isCompacted) {
        for (Lane lane : table.lanes().values()) {
            table.see(lane, lane.seen().withPolicy(isCompacted && !lane.isOfDeadTopic()));
        }
    }

    /** Calls {@link Burials#takeDeadLetters}. */
    public List<DeadLetter> takeDeadLetters() {
        return burials.takeDeadLetters();
    }

    /** Calls {@link Burials#onBuried}. */
    public void onBuried(TaskId id, long letterOffset) {
        burials.onBuried(id, letterOffset);
    }

    /** Calls {@link Burials#onUnburied}. */
    public void onUnburied(TaskId id, LogFailure why) {
        burials.onUnburied(id, why);
    }

    // Operators and topics

    public QueueSettings settings() {
        return table.settings();
    }

    public Controls controls() {
        return table.controls();
    }

    public void control(Controls wanted) {
        table.controls(wanted);
    }

    /** Returns the single jobs, as of this time. */
    public Jobs jobs(Moment now) {
        table.at(now.wallMs());
        return jobs;
    }

    /** Changes the settings. Returns why not, if a fixed one differs. */
    public Optional<LogFailure> alter(QueueSettings wanted) {
        Optional<LogFailure> refusal = refusalOf(wanted);
        if (refusal.isEmpty()) {
            table.settings(wanted);
        }
        return refusal;
    }

    /** Returns why {@link #alter} would refuse. */
    public Optional<LogFailure> refusalOf(QueueSettings wanted) {
        QueueSettings present = settings();
        if (!wanted.topic().equals(present.topic())
                || !wanted.deadTopic().equals(present.deadTopic())
                || wanted.ordered() != present.ordered()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.INVALID_CONFIG,
                            "the topic, the dead topic and the order of queue %s cannot change (%s): create another queue"
                                    .formatted(name, present.differencesTo(wanted))));
        }
        return Optional.empty();
    }

    /** Lets a partition of the dead topic be read up to {@code endOffset} (Q11). */
    public void redrive(PartitionId partition, long endOffset) {
        Optional.ofNullable(table.lanes().get(partition))
                .filter(Lane::isOfDeadTopic)
                .ifPresent(lane -> {
                    lane.raiseLimit(endOffset);
                    table.markChanged(lane);
                });
    }

    /** Calls {@link Lanes#reset}. */
    public void reset(PartitionId partition, LogPosition position) {
        lanes.reset(partition, position);
    }

    /** Returns the plan for repeating the jobs of a partition from a position on. */
    public Replay replay(PartitionId partition, LogPosition position) {
        return new Replay(table, inherited, feeding, jobs, table.lanes().get(partition), position);
    }

    /** Calls {@link Lanes#endRedrive}. */
    public void endRedrive() {
        lanes.endRedrive();
    }

    /** Calls {@link Lanes#follow}. */
    public void follow(
            List<PartitionId> ofTopic,
            List<PartitionId> ofDeadTopic,
            Predicate<PartitionId> isDeleted) {
        lanes.follow(ofTopic, ofDeadTopic, isDeleted);
    }

    /**
     * Returns what this queue needs of a partition (H2). It needs all of one that it does not know
     * yet, because its metadata may be older than the leader's.
     */
    Optional<Hold> holdOn(
            String topic, PartitionId partition, NavigableMap<Integer, Long> epochStarts) {
        if (!topic.equals(settings().topic()) && !topic.equals(settings().deadTopic())) {
            return Optional.empty();
        }
        Lane lane = table.lanes().get(partition);
        return Optional.of(new Hold(lane == null ? 0 : lane.heldOffset(epochStarts), name));
    }

    public List<QueueFigures.Partition> partitions() {
        return table.lanes().values().stream().map(Lane::figures).toList();
    }

    /** Returns the state. Takes time in proportion to the open tasks. */
    public QueueFigures figures() {
        return new Tally(table, workers, feeding).figures(lanes.awaitsMemory(), burials.failure());
    }

    boolean isInUse() {
        return !workers.haveFinished();
    }

    public boolean hasWorkers() {
        return !workers.all().isEmpty();
    }

    void close() {
        memory.close();
    }
}
