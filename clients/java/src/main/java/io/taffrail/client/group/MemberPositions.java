// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import com.google.common.collect.Iterables;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import io.taffrail.model.group.MemberState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Tracks which partitions a group member owns, and up to which offset each is delivered, processed
 * and committed. It releases a revoked partition when its records are processed, and the records
 * that the client has produced meanwhile (its outputs) are stored.
 *
 * <p>Thread-safe: the application's threads report their progress, and gRPC's threads the answers
 * of the coordinator. Its monitor is the member's lock, which also guards the {@code
 * GroupMembership}.
 */
final class MemberPositions {
    /**
     * Partitions as of one time.
     *
     * @param lost partitions that were taken from the member since the last call
     * @param owned partitions of the member, each with its next position
     * @param revoked partitions to release
     * @param mayProcess false after a session timeout, until the member has rejoined
     */
    record Assignment(
            List<GrantedPosition> lost,
            List<GrantedPosition> owned,
            List<GrantedPosition> revoked,
            boolean mayProcess) {}

    /**
     * Positions in a partition that the member has not released.
     *
     * @param nextOffset offset after the delivered records
     */
    record Progress(GrantedPosition processed, long committedOffset, long nextOffset) {}

    private final String groupId;
    private final boolean announcesRevocations;
    private final MemberOutputBarrier outputs;
    private final Runnable onChange;
    private final MemberState state = new MemberState();
    private final Set<TopicPartition> announced = new HashSet<>();
    private final List<GrantedPosition> lost = new ArrayList<>();
    private final Map<TopicPartition, GrantedPosition> stored = new HashMap<>();

    /** Processed positions that a seek has left below the stored ones. */
    private final Map<TopicPartition, GrantedPosition> replayed = new HashMap<>();

    /** Grants that only {@link #release} may release. */
    private final Map<TopicPartition, Long> held = new HashMap<>();

    /** Final positions that wait for their outputs. */
    private final List<GrantedPosition> releasing = new ArrayList<>();

    private Consumer<List<GrantedPosition>> releaseSender; // null while nothing may be released
    private boolean changed;
    private long lostCount;

    /**
     * Creates the positions of a member that has no partitions yet.
     *
     * @param announcesRevocations whether revoked partitions are released only after {@link
     *     #announced}
     * @param onChange called after each change of the assignment, on any thread. Must not block.
     */
    MemberPositions(
            String groupId,
            boolean announcesRevocations,
            MemberOutputBarrier outputs,
            Runnable onChange) {
        this.groupId = groupId;
        this.announcesRevocations = announcesRevocations;
        this.outputs = outputs;
        this.onChange = onChange;
    }

    /** Returns the time of the clock that measures the session timeout. */
    static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Returns the partitions to list as owned in a new stream (G5). */
    synchronized List<GrantedPosition> reconnect() {
        return state.reconnect(nowMs());
    }

    synchronized void joined(int sessionTimeoutMs, long nowMs) {
        state.joined(sessionTimeoutMs, nowMs);
    }

    synchronized void heard(long nowMs) {
        state.heard(nowMs);
    }

    /** Returns false after a session timeout without a response (G4). */
    synchronized boolean mayProcess(long nowMs) {
        return state.mayProcess(nowMs);
    }

    synchronized List<PartitionRef> owned() {
        return names(state.owned());
    }

    /**
     * Applies the coordinator's changes.
     *
     * @throws RefusedException if they are invalid
     */
    synchronized void apply(AssignmentChanges changes) throws RefusedException {
        List<GrantedPosition> assigned =
                GroupPositionTranslator.toModel("assigned", changes.getAssignedList());
        assigned.forEach(each -> announced.remove(each.partition()));
        noteLost(
                state.changed(
                        GroupPositionTranslator.toModel("lost", changes.getLostList()),
                        GroupPositionTranslator.toModel("revoked", changes.getRevokedList()),
                        assigned));
        assigned.forEach(each -> stored.put(each.partition(), each));
        assigned.forEach(each -> replayed.remove(each.partition()));
    }

    private void noteLost(List<GrantedPosition> partitions) {
        lost.addAll(partitions);
        lostCount += partitions.size();
        partitions.forEach(each -> stored.remove(each.partition()));
        partitions.forEach(each -> replayed.remove(each.partition()));
        if (!partitions.isEmpty()) {
            HealthLog.LOG.warn(
                    "group {}: lost partitions {}, so their uncommitted records may be repeated;"
                            + " this member was unreachable or exceeded releaseTimeout, the group was reset,"
                            + " or the topic was deleted",
                    groupId,
                    names(partitions));
        }
    }

    private static List<PartitionRef> names(List<GrantedPosition> partitions) {
        return partitions.stream().map(MemberAssignmentState::ref).toList();
    }

    synchronized long lostCount() {
        return lostCount;
    }

    synchronized List<Progress> progress() {
        Map<TopicPartition, GrantedPosition> processed = new HashMap<>(stored);
        processed.putAll(replayed);
        state.uncommitted().forEach(each -> processed.put(each.partition(), each));
        List<Progress> all = new ArrayList<>();
        for (GrantedPosition next : Iterables.concat(state.owned(), state.revoked())) {
            GrantedPosition done = processed.get(next.partition());
            boolean soughtBack = done.position().isAfter(next.position());
            all.add(
                    new Progress(
                            soughtBack ? next : done,
                            stored.get(next.partition()).position().offset(),
                            next.position().offset()));
        }
        return all;
    }

    /** Keeps a partition after its revocation until {@link #release}. */
    synchronized void hold(GrantedPosition grant) {
        held.put(grant.partition(), grant.grant());
    }

    /** Releases held partitions at their processed positions, although more was delivered. */
    synchronized void release(Collection<GrantedPosition> grants) {
        Map<TopicPartition, Long> ended = new HashMap<>();
        grants.forEach(each -> ended.put(each.partition(), each.grant()));
        ended.forEach(held::remove);
        for (Progress each : progress()) {
            if (Objects.equals(ended.get(each.processed().partition()), each.processed().grant())) {
                state.finishAt(each.processed());
            }
        }
        releaseFinished();
    }

    synchronized boolean hasChange() {
        return changed;
    }

    /** Returns the partitions that the next {@link #takeChange} will report as lost. */
    synchronized Set<PartitionRef> newlyLost() {
        return Set.copyOf(names(lost));
    }

    /** Returns the assignment if it may have changed since the last call. */
    synchronized Optional<Assignment> takeChange() {
        if (!changed) {
            return Optional.empty();
        }
        changed = false;
        Assignment now =
                new Assignment(
                        takeLost(), state.owned(), state.revoked(), state.mayProcess(nowMs()));
        return Optional.of(now);
    }

    /** Returns the lost partitions. After a session timeout, all may have other owners (G4). */
    synchronized List<GrantedPosition> takeLostAtEnd() {
        if (!state.mayProcess(nowMs())) {
            lost.addAll(state.owned());
            lost.addAll(state.revoked());
        }
        return takeLost();
    }

    private List<GrantedPosition> takeLost() {
        List<GrantedPosition> taken = List.copyOf(lost);
        lost.clear();
        return taken;
    }

    /** Lets the next {@link #takeChange} return the assignment again. */
    synchronized void lookAgain() {
        changed = true;
        onChange.run();
    }

    /**
     * Counts records as delivered to the application.
     *
     * @param next position after the records of each partition
     * @return the partitions whose records must be discarded
     */
    synchronized List<GrantedPosition> deliver(List<GrantedPosition> next) {
        long nowMs = nowMs();
        return next.stream().filter(each -> !state.deliver(each, nowMs)).toList();
    }

    synchronized void processed(GrantedPosition to) {
        state.processed(to);
        advanceReplay(to);
        releaseFinished();
    }

    synchronized void processedAll() {
        state.processedAll();
        if (!replayed.isEmpty()) {
            state.owned().forEach(this::advanceReplay);
        }
        releaseFinished();
    }

    synchronized boolean passGap(GrantedPosition to) {
        boolean moved = state.passGap(to);
        if (moved) {
            advanceReplay(to);
        }
        return moved;
    }

    synchronized void seek(GrantedPosition to) {
        state.seek(to);
        noteReplay(to);
    }

    private void advanceReplay(GrantedPosition to) {
        GrantedPosition last = replayed.get(to.partition());
        if (last != null && to.position().isAfter(last.position())) {
            noteReplay(to);
        }
    }

    private void noteReplay(GrantedPosition to) {
        GrantedPosition last = stored.get(to.partition());
        if (last != null && last.grant() == to.grant()) {
            replayed.compute(
                    to.partition(),
                    (partition, before) -> last.position().isAfter(to.position()) ? to : null);
        }
    }

    /** Called when the application knows that partitions are revoked. */
    synchronized void announced(List<GrantedPosition> revoked) {
        revoked.forEach(each -> announced.add(each.partition()));
        releaseFinished();
    }

    /**
     * Releases all partitions at their processed positions. The coordinator then assigns them
     * again.
     */
    synchronized void releaseAll() {
        state.finishAll();
        lookAgain();
        releaseFinished();
    }

    /** Releases only the partitions with unprocessed records, and returns their positions. */
    synchronized List<GrantedPosition> releaseUnprocessed() {
        List<GrantedPosition> positions = state.finishUnprocessed();
        lookAgain();
        releaseFinished();
        return positions;
    }

    /**
     * Allows releases, because the member has joined.
     *
     * @param sender sends final positions on the present stream. Called under the member's lock,
     *     possibly after that stream has ended
     */
    synchronized void startReleasing(Consumer<List<GrantedPosition>> sender) {
        releaseSender = sender;
    }

    /** Keeps revoked partitions, because the stream has ended or the member is leaving. */
    synchronized void stopReleasing() {
        releaseSender = null;
    }

    /** Releases the revoked partitions whose records are processed. */
    synchronized void releaseFinished() {
        if (releaseSender == null) {
            return;
        }
        List<GrantedPosition> released =
                state.release(
                        nowMs(),
                        partition ->
                                !held.containsKey(partition)
                                        && (!announcesRevocations
                                                || announced.contains(partition)));
        if (!released.isEmpty()) {
            releasing.addAll(released);
            Consumer<List<GrantedPosition>> sender = releaseSender;
            var _ = outputs.stored().thenRun(() -> sendReleased(sender, released));
        }
    }

    synchronized boolean isReleasing() {
        return !releasing.isEmpty();
    }

    private synchronized void sendReleased(
            Consumer<List<GrantedPosition>> sender, List<GrantedPosition> released) {
        released.forEach(releasing::remove);
        sender.accept(released);
    }

    synchronized List<GrantedPosition> uncommitted() {
        return state.uncommitted();
    }

    synchronized void committed(GrantedPosition position) {
        state.committed(position);
        stored.computeIfPresent(
                position.partition(),
                (partition, last) ->
                        last.grant() == position.grant()
                                        && position.position().isAfter(last.position())
                                ? position
                                : last);
    }

    /** Called when the coordinator refused a commit because the partition has another owner. */
    synchronized void lost(GrantedPosition position) {
        if (state.lost(position)) {
            noteLost(List.of(position));
            lookAgain();
        }
    }

    /** Gives up all partitions, and returns the final positions that were not sent yet. */
    synchronized List<GrantedPosition> leave() {
        List<GrantedPosition> released = new ArrayList<>(state.leave());
        released.addAll(releasing);
        return released;
    }

    /** Leaves out held partitions, whose owner reads ahead of the application. */
    synchronized void reportUnprocessed() {
        List<GrantedPosition> unfinished =
                progress().stream()
                        .filter(each -> each.processed().position().offset() < each.nextOffset())
                        .map(Progress::processed)
                        .filter(each -> !held.containsKey(each.partition()))
                        .toList();
        if (!unfinished.isEmpty()) {
            HealthLog.LOG.warn(
                    "group {}: leaving with uncommitted records of {}, which will be repeated",
                    groupId,
                    names(unfinished));
        }
    }
}
