// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.PositionLogLookup.Lookup;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.PositionLogView;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the stored positions of one coordinator with their logs in the background, and has wrong
 * ones corrected (G16). It covers all positions when the coordinator begins, each position that
 * changes, and those without an epoch when the metadata changes. Belongs to the coordinators'
 * thread.
 *
 * <p>Suppose that a script commits 5000 in a log of 10 records, while the leader cannot be asked.
 * Members would continue at the end, their commits would count as older, and each restart would
 * skip what has arrived meanwhile. The owner sees the correction as a reset, so it works with every
 * client.
 */
final class PositionReview {
    private static final Logger LOG = LoggerFactory.getLogger(PositionReview.class);

    /** Maximum number of changed positions in one round, and also of those of a sweep. */
    private static final int ROUND = 50;

    /** Further changes wait for a sweep, because they would take more memory than the positions. */
    private static final int MAX_CHANGED = 2_000;

    private static final long PAUSE_MS = 1_000;

    private final CoordinatorEnvironment environment;
    private final Consumer<CoordinatorEvent> corrections;
    private final Map<Key, Change> changed = new LinkedHashMap<>();
    private final Set<PartitionId> unanswered = new HashSet<>(); // for the next sweep
    private Sweep sweep = new Sweep((partition, claim) -> true);
    private boolean hasLeftOutChanges;
    private MetadataImage swept;
    private boolean asking;
    private long nextRoundMs = Long.MIN_VALUE;

    private record Key(String groupId, PartitionId partition) {}

    /**
     * Changes of a position since its last review.
     *
     * @param lowest lowest position that was replaced
     * @param sameEpoch whether it only moved forward in one epoch, which then needs no review
     */
    private record Change(Optional<LogPosition> lowest, boolean sameEpoch) {
        Change and(Change other) {
            return new Change(
                    Stream.concat(lowest.stream(), other.lowest.stream())
                            .min(Comparator.comparingLong(LogPosition::offset)),
                    sameEpoch && other.sameEpoch);
        }
    }

    /** Position in a round. Those of a sweep have no change. */
    private record Item(
            Key key, Lookup lookup, OptionalLong commitTimeMs, Optional<Change> change) {}

    PositionReview(
            CoordinatorState first,
            CoordinatorEnvironment environment,
            Consumer<CoordinatorEvent> corrections) {
        this.environment = environment;
        this.corrections = corrections;
        this.swept = first.metadata();
    }

    /** Walk over the positions of one group after the other. It holds no old table. */
    private static final class Sweep {
        private final BiPredicate<PartitionId, GroupPartitionEntry> wanted;
        private final Deque<Key> ofGroup = new ArrayDeque<>();
        private String groupId = ""; // null at the end

        Sweep(BiPredicate<PartitionId, GroupPartitionEntry> wanted) {
            this.wanted = wanted;
        }

        boolean hasNext(CoordinatorState state) {
            while (ofGroup.isEmpty() && groupId != null) {
                groupId = state.table().groupIds().higher(groupId);
                if (groupId != null && state.group(groupId).isPresent()) {
                    state.table()
                            .claims(groupId)
                            .forEach((partition, claim) -> {
                                if (wanted.test(partition, claim)) {
                                    ofGroup.add(new Key(groupId, partition));
                                }
                            });
                }
            }
            return !ofGroup.isEmpty();
        }

        Key next() {
            return ofGroup.remove();
        }
    }

    private static Optional<LogPosition> position(GroupTable table, Key key) {
        return table.claim(key.groupId(), key.partition())
                .filter(GroupPartitionEntry::hasPosition)
                .map(GroupPartitionEntry::position);
    }

    /** Called with each decision that the log has accepted. */
    void decided(GroupTable before, CoordinatorResult decision) {
        for (GroupRecord record : decision.records()) {
            if (record instanceof GroupRecord.OfPartition claim) {
                Key key = new Key(claim.groupId(), claim.partition());
                note(
                        key,
                        position(before, key),
                        claim.value()
                                .filter(GroupPartitionEntry::hasPosition)
                                .map(GroupPartitionEntry::position));
            }
        }
    }

    private void note(Key key, Optional<LogPosition> from, Optional<LogPosition> to) {
        if (to.isEmpty()) {
            changed.remove(key);
        } else if (changed.size() >= MAX_CHANGED && !changed.containsKey(key)) {
            hasLeftOutChanges = true;
        } else if (!to.equals(from)) {
            OptionalInt epoch = to.get().leaderEpoch();
            boolean sameEpoch =
                    epoch.isPresent()
                            && from.isPresent()
                            && from.get().leaderEpoch().equals(epoch)
                            && to.get().isAfter(from.get());
            changed.merge(key, new Change(from, sameEpoch), Change::and);
        }
    }

    /** Begins a round if one is due. Called several times per second. */
    void tick(CoordinatorState state, long nowMs) {
        if (asking || nowMs < nextRoundMs) {
            return;
        }
        List<Item> items = new ArrayList<>();
        takeChanged(state.table(), items);
        takeSwept(state, items);
        nextRoundMs = changed.isEmpty() && !sweep.hasNext(state) ? nowMs + PAUSE_MS : nowMs;
        if (!items.isEmpty()) {
            asking = true;
            var _ =
                    environment
                            .views()
                            .find(items.stream().map(Item::lookup).toList())
                            .thenAccept(views -> environment.run(() -> onAnswers(items, views)));
        }
    }

    private void takeChanged(GroupTable table, List<Item> items) {
        var each = changed.entrySet().iterator();
        while (each.hasNext() && items.size() < ROUND) {
            var next = each.next();
            item(table, next.getKey(), Optional.of(next.getValue())).ifPresent(items::add);
            each.remove();
        }
    }

    private void takeSwept(CoordinatorState state, List<Item> items) {
        boolean mayBeTruncated = !state.metadata().version().equals(swept.version());
        if (!sweep.hasNext(state)
                && (mayBeTruncated || hasLeftOutChanges || !unanswered.isEmpty())) {
            boolean all = hasLeftOutChanges;
            hasLeftOutChanges = false;
            Set<PartitionId> again = Set.copyOf(unanswered);
            unanswered.clear();
            swept = state.metadata();
            sweep =
                    new Sweep((partition, claim) ->
                            all
                                    || again.contains(partition)
                                    || (mayBeTruncated
                                            && claim.position().leaderEpoch().isEmpty()));
        }
        int most = items.size() + ROUND;
        while (sweep.hasNext(state) && items.size() < most) {
            item(state.table(), sweep.next(), Optional.empty()).ifPresent(items::add);
        }
    }

    private static Optional<Item> item(GroupTable table, Key key, Optional<Change> change) {
        boolean withEpochs = change.filter(Change::sameEpoch).isEmpty();
        return table.claim(key.groupId(), key.partition())
                .filter(GroupPartitionEntry::hasPosition)
                .map(claim ->
                        new Item(
                                key,
                                new Lookup(key.partition(), claim.position(), withEpochs),
                                claim.commitTimeMs(),
                                change))
                .filter(item -> !item.lookup().isNeedless());
    }

    private void onAnswers(List<Item> items, Map<Lookup, PositionLogView> views) {
        asking = false;
        for (Item item : items) {
            if (views.containsKey(item.lookup())) {
                review(item, views.get(item.lookup()));
            } else if (item.change().isPresent()) {
                changed.merge(item.key(), item.change().get(), Change::and);
            } else {
                unanswered.add(item.key().partition());
            }
        }
    }

    private void review(Item item, PositionLogView view) {
        LogPosition from = item.lookup().position();
        LogPosition to = view.corrected(from, item.change().flatMap(Change::lowest));
        if (!to.equals(from)) {
            correct(item, view, to);
        } else if (from.offset() > view.highWatermark() && item.commitTimeMs().isPresent()) {
            reviewTruncation(item, view);
        }
    }

    /**
     * Tests a position that looks truncated. The group cannot have processed records that are newer
     * than its commit, although their epoch says so.
     */
    private void reviewTruncation(Item item, PositionLogView view) {
        int epoch = item.lookup().position().leaderEpoch().orElseThrow();
        var _ =
                environment
                        .views()
                        .firstAfter(item.key().partition(), item.commitTimeMs().getAsLong(), epoch)
                        .thenAcceptAsync(
                                unread -> unread.ifPresent(to -> correct(item, view, to)),
                                environment::run);
    }

    private void correct(Item item, PositionLogView view, LogPosition to) {
        Key key = item.key();
        CoordinatorEvent.Corrected event =
                new CoordinatorEvent.Corrected(
                        key.groupId(), key.partition(), item.lookup().position(), to);
        if (!event.onlyAddsEpoch()) {
            // The next commit may overtake the correction, and repeat the wrong epoch.
            changed.merge(key, new Change(Optional.of(to), false), Change::and);
            warn(event, view);
        }
        corrections.accept(event);
    }

    private void warn(CoordinatorEvent.Corrected event, PositionLogView view) {
        TopicId topicId = event.partition().topicId();
        OptionalInt epoch = event.from().leaderEpoch();
        LOG.warn(
                "group {} continues {}-{} at offset {}, because its position (offset {}, leader epoch"
                        + " {}) does not fit the log (offsets {} to {}, leader epoch {}). Records may"
                        + " be delivered again; 'taffrail group reset' sets another position",
                event.groupId(),
                environment
                        .cluster()
                        .image()
                        .topic(topicId)
                        .map(topic -> topic.topic().name())
                        .orElse(topicId.toString()),
                event.partition().partition(),
                event.to().offset(),
                event.from().offset(),
                epoch.isPresent() ? epoch.getAsInt() : "none",
                view.logStartOffset(),
                view.highWatermark(),
                view.leaderEpoch());
    }
}
