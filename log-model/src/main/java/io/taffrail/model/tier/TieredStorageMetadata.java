// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * Holds the part of the cluster's metadata about the object store: the tiers of all topics, and the
 * backups in the same store. Immutable, and the same object until any of them changes.
 *
 * @param storeId id that brokers must find in their store; empty until tiering is first turned on
 * @param retired time of retirement of each tier whose objects must be deleted (S7)
 * @param deleting retired tiers whose deletion has begun
 */
public record TieredStorageMetadata(
        Optional<UUID> storeId,
        PMap<TopicId, Topic> topics,
        PSortedMap<TierId, Long> retired,
        PSortedSet<TierId> deleting,
        BackupMetadata backups) {
    public static final TieredStorageMetadata EMPTY =
            new TieredStorageMetadata(
                    Optional.empty(),
                    HashTreePMap.empty(),
                    TreePMap.empty(),
                    TreePSet.empty(),
                    BackupMetadata.EMPTY);

    /** Time for which a retired tier is remembered, because a late PUT may still arrive (S7). */
    public static final Duration RETIREMENT = Duration.ofDays(1);

    /** Place of a topic, and the states of those partitions that have one. */
    public record Topic(TopicTier tier, PSortedMap<Integer, TierState> states) {}

    /** Returns the place of a topic, or empty if it is not tiered. */
    public Optional<TopicTier> of(TopicId topicId) {
        return Optional.ofNullable(topics.get(topicId)).map(Topic::tier);
    }

    /** Returns the states of a topic's partitions, without those that have committed nothing. */
    public SortedMap<Integer, TierState> statesOf(TopicId topicId) {
        Topic topic = topics.get(topicId);
        return topic == null ? TreePMap.empty() : topic.states;
    }

    public TierState stateOf(TopicId topicId, int partition) {
        return statesOf(topicId).getOrDefault(partition, TierState.NONE);
    }

    /** Returns the mark for the logs of a topic, or empty if it is not tiered. */
    public Optional<TierMark> markOf(TopicId topicId, long metadataIndex) {
        return of(topicId)
                .flatMap(tier ->
                        storeId.map(store ->
                                new TierMark(
                                        store, tier.tierId(), tier.restoredAs(), metadataIndex)));
    }

    /** Returns whether brokers have anything to do in the store. */
    public boolean useStore() {
        return !topics.isEmpty() || !retired.isEmpty();
    }

    public TieredStorageMetadata apply(TierChange change) {
        if (change instanceof TierChange.StoreAdopted adopted) {
            return new TieredStorageMetadata(
                    Optional.of(adopted.storeId()), topics, retired, deleting, backups);
        }
        if (change instanceof TierChange.TopicPlaced placed) {
            Topic before = topics.get(placed.tier().topicId());
            return with(
                    new Topic(placed.tier(), before == null ? TreePMap.empty() : before.states));
        }
        if (change instanceof TierChange.TopicRemoved removed) {
            return new TieredStorageMetadata(
                    storeId, topics.minus(removed.topicId()), retired, deleting, backups);
        }
        if (change instanceof TierChange.StateChanged changed) {
            Topic topic = topics.get(changed.topicId());
            check(topic != null, "%s belongs to a topic that is not tiered", changed);
            return with(
                    new Topic(topic.tier, topic.states.plus(changed.partition(), changed.state())));
        }
        if (change instanceof TierChange.Retired gone) {
            return new TieredStorageMetadata(
                    storeId,
                    topics,
                    retired.plus(gone.tierId(), gone.timeMs()),
                    deleting.minus(gone.tierId()),
                    backups);
        }
        if (change instanceof TierChange.DeletionBegun begun) {
            return new TieredStorageMetadata(
                    storeId, topics, retired, deleting.plus(begun.tierId()), backups);
        }
        if (change instanceof TierChange.BackupChanged changed) {
            return new TieredStorageMetadata(
                    storeId, topics, retired, deleting, backups.apply(changed.change()));
        }
        TierId forgotten = ((TierChange.Forgotten) change).tierId();
        return new TieredStorageMetadata(
                storeId, topics, retired.minus(forgotten), deleting.minus(forgotten), backups);
    }

    private TieredStorageMetadata with(Topic topic) {
        return new TieredStorageMetadata(
                storeId, topics.plus(topic.tier.topicId(), topic), retired, deleting, backups);
    }

    /**
     * Passes changes to {@code action} that create this object again from {@link #EMPTY}.
     *
     * @param topicIds all topics of the cluster, in the order in which to pass them
     */
    public void forEachChange(Collection<TopicId> topicIds, Consumer<TierChange> action) {
        storeId.ifPresent(id -> action.accept(new TierChange.StoreAdopted(id)));
        retired.forEach((id, timeMs) -> action.accept(new TierChange.Retired(id, timeMs)));
        deleting.forEach(id -> action.accept(new TierChange.DeletionBegun(id)));
        backups.forEachChange(
                topicIds, change -> action.accept(new TierChange.BackupChanged(change)));
        for (TopicId topicId : topicIds) {
            of(topicId).ifPresent(tier -> action.accept(new TierChange.TopicPlaced(tier)));
            statesOf(topicId)
                    .forEach((partition, state) ->
                            action.accept(new TierChange.StateChanged(topicId, partition, state)));
        }
    }
}
