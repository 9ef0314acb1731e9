// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.OwnedPartitionState.Stage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * State machine of a member of a consumer group. It decides which partitions the member may
 * process, commit and release. Used by one thread at a time. Times are in milliseconds of a clock
 * that never jumps.
 *
 * <p>Each partition has two positions. Records before {@code next} were delivered to the
 * application, and records before {@code processed} are finished. Only the second one is committed
 * or released, so no record is skipped if the member fails.
 *
 * <p>Calls that name an older grant have no effect, because the partition was lost or reset since
 * (G1).
 */
public final class MemberState {
    private final Map<TopicPartition, OwnedPartitionState> holdings = new LinkedHashMap<>();

    /** Partitions with deliveries since {@link #processedAll}, which each poll calls. */
    private final Set<TopicPartition> delivered = new HashSet<>();

    /** False if no partition is revoked, so that a poll need not look at all of them. */
    private boolean mayHaveRevoked;

    private long sessionTimeoutMs;
    private long heardMs;

    /** Called with the first response of each stream, before {@link #changed}. */
    public void joined(int newSessionTimeoutMs, long nowMs) {
        sessionTimeoutMs = newSessionTimeoutMs;
        heardMs = nowMs;
    }

    /** Called with each response of the coordinator, also with an empty one. */
    public void heard(long nowMs) {
        heardMs = nowMs;
    }

    /**
     * Returns whether the member may process records. It may not after a session timeout without a
     * response, because its partitions may have other owners by then (G4). It may again once it has
     * rejoined.
     */
    public boolean mayProcess(long nowMs) {
        return nowMs - heardMs < sessionTimeoutMs;
    }

    /**
     * Applies changes that the coordinator sent, in the order of the parameters.
     *
     * @return those of {@code lost} that the member had not released itself
     */
    public List<GrantedPosition> changed(
            List<GrantedPosition> lost,
            List<GrantedPosition> revoked,
            List<GrantedPosition> assigned) {
        List<GrantedPosition> reallyLost = lost.stream().filter(this::lost).toList();
        mayHaveRevoked = true;
        for (GrantedPosition each : revoked) {
            find(each)
                    .filter(holding -> holding.stage() == Stage.OWNED)
                    .ifPresent(OwnedPartitionState::revoke);
        }
        for (GrantedPosition each : assigned) {
            holdings.put(each.partition(), OwnedPartitionState.assigned(each));
        }
        return reallyLost;
    }

    /**
     * Removes a partition that the member no longer owns. Also called when a commit failed with
     * GRANT_LOST.
     *
     * @return false if it was not the owner, or had released the partition itself
     */
    public boolean lost(GrantedPosition partition) {
        Optional<OwnedPartitionState> lost = find(partition);
        if (lost.isPresent()) {
            holdings.remove(partition.partition());
            delivered.remove(partition.partition());
        }
        return lost.filter(holding -> !holding.wasReleased()).isPresent();
    }

    /**
     * Takes over a partition from an earlier connection of the member through another broker.
     * Records before the position were delivered there. They count as unprocessed until {@link
     * #processed} is called.
     */
    public void resume(GrantedPosition next) {
        holdings.put(next.partition(), OwnedPartitionState.resumed(next));
        delivered.add(next.partition());
    }

    /**
     * Decides whether records may be passed to the application, and if so, counts them as
     * delivered.
     *
     * @param next position after the records
     * @return false if the records must be discarded: the partition was lost, reset or revoked, or
     *     the session timed out
     */
    public boolean deliver(GrantedPosition next, long nowMs) {
        Optional<OwnedPartitionState> holding = owned(next).filter(_ -> mayProcess(nowMs));
        if (holding.isPresent()) {
            holding.get().delivered(next.position());
            delivered.add(next.partition());
        }
        return holding.isPresent();
    }

    /**
     * Called when the application has processed all records before a position. A position that is
     * older, or behind the delivered records, has no effect.
     */
    public void processed(GrantedPosition to) {
        find(to).ifPresent(holding -> holding.processed(to));
    }

    /** Called when the application has processed all delivered records. */
    public void processedAll() {
        delivered.stream()
                .map(holdings::get)
                .filter(Objects::nonNull)
                .forEach(OwnedPartitionState::processedAll);
        delivered.clear();
    }

    /**
     * Continues at a position that the application chose. Records before it count as processed. If
     * it is lower than before, records are delivered again, but the group's committed position does
     * not move back (G8).
     */
    public void seek(GrantedPosition to) {
        owned(to).ifPresent(holding -> holding.seek(to.position()));
    }

    /**
     * Called when the application has stopped processing a partition, and discards the delivered
     * records from a position on. The partition can then be released, also if it was not revoked.
     *
     * @return false if the member does not hold the partition, or has released it already
     */
    public boolean finishAt(GrantedPosition last) {
        Optional<OwnedPartitionState> holding =
                find(last).filter(found -> found.stage() != Stage.RELEASED);
        holding.ifPresent(found -> found.finishAt(last));
        mayHaveRevoked = true;
        return holding.isPresent();
    }

    /**
     * Stops processing all partitions, as {@link #finishAt} does with their processed positions.
     */
    public void finishAll() {
        holdings.values().forEach(holding -> holding.processed().ifPresent(this::finishAt));
    }

    /**
     * Stops processing the partitions with delivered records that are not processed, as {@link
     * #finishAll} does. Returns their processed positions.
     */
    public List<GrantedPosition> finishUnprocessed() {
        List<GrantedPosition> positions =
                holdings.values().stream()
                        .filter(holding -> !holding.isFinished())
                        .flatMap(holding -> holding.processed().stream())
                        .toList();
        positions.forEach(this::finishAt);
        return positions;
    }

    /**
     * Counts offsets without records as processed, if all delivered records are. Never moves back.
     *
     * @param to position of the reader; the log has no record between the delivered ones and it
     * @return whether the processed position has moved
     */
    public boolean passGap(GrantedPosition to) {
        boolean moves =
                owned(to)
                        .filter(OwnedPartitionState::isFinished)
                        .flatMap(OwnedPartitionState::processed)
                        .filter(done -> done.position().offset() < to.position().offset())
                        .isPresent();
        if (moves) {
            seek(to);
        }
        return moves;
    }

    /**
     * Notes that the log has no record between the delivered ones and a position, as at the end of
     * a transaction. The position counts as processed once those records are.
     */
    public void gapUntil(GrantedPosition to) {
        owned(to).ifPresent(holding -> holding.gapUntil(to.position()));
    }

    /** Returns the partitions that the member may process, each with its next position. */
    public List<GrantedPosition> owned() {
        return holdings(Stage.OWNED).stream().map(OwnedPartitionState::next).toList();
    }

    /** Returns the revoked partitions that are not released yet, each with its next position. */
    public List<GrantedPosition> revoked() {
        return holdings(Stage.REVOKED).stream().map(OwnedPartitionState::next).toList();
    }

    /** Returns the processed positions that are not committed yet. */
    public List<GrantedPosition> uncommitted() {
        return holdings.values().stream()
                .filter(holding -> holding.stage() != Stage.RELEASED && holding.isUncommitted())
                .flatMap(holding -> holding.processed().stream())
                .toList();
    }

    /** Called when the coordinator has stored a position. */
    public void committed(GrantedPosition position) {
        find(position).ifPresent(holding -> holding.committed(position));
    }

    /**
     * Returns the final positions of the revoked partitions whose delivered records are all
     * processed, and counts these partitions as released. The caller sends them on the present
     * stream (G3).
     */
    public List<GrantedPosition> release(long nowMs) {
        return release(nowMs, _ -> true);
    }

    /**
     * Releases partitions as {@link #release(long)} does, but only those that {@code may} accepts.
     */
    public List<GrantedPosition> release(long nowMs, Predicate<TopicPartition> may) {
        List<GrantedPosition> released = new ArrayList<>();
        List<OwnedPartitionState> revoked = mayHaveRevoked ? holdings(Stage.REVOKED) : List.of();
        mayHaveRevoked = !revoked.isEmpty();
        for (OwnedPartitionState holding : revoked) {
            if (holding.isFinished() && may.test(holding.next().partition())) {
                holding.release(nowMs);
                released.add(holding.processed().orElseThrow());
            }
        }
        return released;
    }

    /**
     * Returns the partitions to list as owned in a new stream (G5). Recently released ones are
     * among them, because the old stream may have lost the release. They count as revoked again, so
     * {@link #release} returns them for the new stream.
     */
    public List<GrantedPosition> reconnect(long nowMs) {
        Predicate<OwnedPartitionState> isReleased = holding -> holding.stage() == Stage.RELEASED;
        holdings.values()
                .removeIf(
                        isReleased.and(
                                holding -> nowMs - holding.releasedMs() >= sessionTimeoutMs));
        holdings.values().stream().filter(isReleased).forEach(OwnedPartitionState::revoke);
        mayHaveRevoked = true;
        return holdings.values().stream().map(OwnedPartitionState::next).toList();
    }

    /**
     * Ends the membership, and returns the final positions of all partitions. Partitions whose
     * processed position is unknown are left out. The coordinator releases them at their committed
     * positions.
     */
    public List<GrantedPosition> leave() {
        List<GrantedPosition> released =
                holdings.values().stream()
                        .filter(holding -> holding.stage() != Stage.RELEASED)
                        .flatMap(holding -> holding.processed().stream())
                        .toList();
        holdings.clear();
        return released;
    }

    private List<OwnedPartitionState> holdings(Stage stage) {
        return holdings.values().stream().filter(holding -> holding.stage() == stage).toList();
    }

    /** Returns the partition if the member holds it under the same grant. */
    private Optional<OwnedPartitionState> find(GrantedPosition position) {
        return Optional.ofNullable(holdings.get(position.partition()))
                .filter(holding -> holding.grant() == position.grant());
    }

    private Optional<OwnedPartitionState> owned(GrantedPosition position) {
        return find(position).filter(holding -> holding.stage() == Stage.OWNED);
    }
}
