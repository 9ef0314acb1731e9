// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.TopicId;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.tier.TieredStorageMetadata;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * Metadata of the cluster at one version. Immutable. An image shares all unchanged parts with the
 * image before it.
 */
public final class MetadataImage {
    /** Image before the first change. */
    public static final MetadataImage EMPTY =
            new MetadataImage(
                    MetadataVersion.NONE,
                    1,
                    OptionalLong.empty(),
                    AccessPolicy.EMPTY,
                    TieredStorageMetadata.EMPTY,
                    TreePMap.empty(),
                    HashTreePMap.empty(),
                    TreePMap.empty());

    private final MetadataVersion version;
    private final int featureLevel;
    private final OptionalLong moveThrottle;
    private final AccessPolicy access;
    private final TieredStorageMetadata tiers;
    private final PSortedMap<Integer, BrokerEntry> brokers;
    private final PMap<TopicId, TopicImage> topics;
    private final PSortedMap<String, TopicId> topicIds;

    /** A decision counts the replicas several times, and walking the trees is the slow part. */
    private volatile List<PartitionEntry> allPartitions; // null until it is needed

    private MetadataImage(
            MetadataVersion version,
            int featureLevel,
            OptionalLong moveThrottle,
            AccessPolicy access,
            TieredStorageMetadata tiers,
            PSortedMap<Integer, BrokerEntry> brokers,
            PMap<TopicId, TopicImage> topics,
            PSortedMap<String, TopicId> topicIds) {
        this.version = version;
        this.featureLevel = featureLevel;
        this.moveThrottle = moveThrottle;
        this.access = access;
        this.tiers = tiers;
        this.brokers = brokers;
        this.topics = topics;
        this.topicIds = topicIds;
    }

    /** Returns the position in the controllers' log up to which this image is complete. */
    public MetadataVersion version() {
        return version;
    }

    /**
     * Returns the feature level in effect. It decides which formats and commands may be used. An
     * operator raises it after an upgrade.
     */
    public int featureLevel() {
        return featureLevel;
    }

    /**
     * Returns the highest feature level that all registered brokers support, or the level in effect
     * if there are none.
     */
    public int maxFeatureLevel() {
        return brokers.values().stream()
                .mapToInt(BrokerEntry::maxFeatureLevel)
                .min()
                .orElse(featureLevel);
    }

    /**
     * Returns the maximum rate, in bytes per second, at which each broker receives data for all
     * moves of replicas together. 0 means no limit. Empty means each broker's own setting.
     */
    public OptionalLong moveThrottle() {
        return moveThrottle;
    }

    /**
     * Returns {@link #moveThrottle} only while a partition moves, because a decommissioning that is
     * stuck keeps its throttle, and must not slow the replicas that catch up after a restart.
     */
    public OptionalLong moveThrottleInEffect() {
        boolean applies =
                moveThrottle().isPresent()
                        && topicIdsByName().values().stream()
                                .flatMap(id -> topic(id).orElseThrow().partitions().stream())
                                .anyMatch(PartitionEntry::moving);
        return applies ? moveThrottle() : OptionalLong.empty();
    }

    /** Returns the rules, quotas and users. It is the same object until they change. */
    public AccessPolicy access() {
        return access;
    }

    public TieredStorageMetadata tiers() {
        return tiers;
    }

    /** Returns the registered brokers, ordered by id. */
    public Collection<BrokerEntry> brokers() {
        return brokers.values();
    }

    public Optional<BrokerEntry> broker(int brokerId) {
        return Optional.ofNullable(brokers.get(brokerId));
    }

    public Optional<TopicImage> topic(TopicId topicId) {
        return Optional.ofNullable(topics.get(topicId));
    }

    public Optional<TopicImage> topic(String name) {
        return Optional.ofNullable(topicIds.get(name)).map(topics::get);
    }

    /** Returns the ids of all topics by name. Names are ordered by their bytes. */
    public SortedMap<String, TopicId> topicIdsByName() {
        return topicIds;
    }

    public Optional<PartitionEntry> partition(TopicId topicId, int partition) {
        return topic(topicId).flatMap(topic -> topic.partition(partition));
    }

    /**
     * Returns whether brokers, topics and tiers are those of an earlier image, without a look at
     * them.
     */
    @SuppressWarnings("ReferenceEquality")
    public boolean keepsClusterOf(MetadataImage earlier) {
        return featureLevel == earlier.featureLevel
                && brokers == earlier.brokers
                && topics == earlier.topics
                && tiers == earlier.tiers;
    }

    /** Passes every partition to {@code action}, ordered by topic name and partition number. */
    public void forEachPartition(Consumer<PartitionEntry> action) {
        if (allPartitions == null) {
            List<PartitionEntry> all = new ArrayList<>();
            for (TopicId topicId : topicIds.values()) {
                topics.get(topicId).partitions().forEach(all::add);
            }
            allPartitions = all;
        }
        allPartitions.forEach(action);
    }

    /**
     * Passes changes to {@code action} that create this image again when they are applied to {@link
     * #EMPTY} in this order.
     */
    public void forEachChange(Consumer<MetadataChange> action) {
        action.accept(new MetadataChange.FeatureLevelChanged(featureLevel));
        action.accept(new MetadataChange.MoveThrottleChanged(moveThrottle));
        access.forEachPart(part -> action.accept(new MetadataChange.AccessChanged(part)));
        for (BrokerEntry broker : brokers.values()) {
            action.accept(new MetadataChange.BrokerChanged(broker));
        }
        for (TopicId topicId : topicIds.values()) {
            TopicImage topic = topics.get(topicId);
            action.accept(new MetadataChange.TopicChanged(topic.topic()));
            for (PartitionEntry partition : topic.partitions()) {
                action.accept(new MetadataChange.PartitionChanged(partition));
            }
        }
        tiers.forEachChange(
                topicIds.values(), change -> action.accept(new MetadataChange.TierChanged(change)));
    }

    /** Returns the same state with a newer version. */
    public MetadataImage at(MetadataVersion newer) {
        return new MetadataImage(
                newer, featureLevel, moveThrottle, access, tiers, brokers, topics, topicIds);
    }

    /**
     * Returns the state after a change. The version stays the same.
     *
     * @throws io.taffrail.model.BrokenInvariantException if the change does not fit this state
     */
    public MetadataImage apply(MetadataChange change) {
        if (change instanceof MetadataChange.BrokerChanged changed) {
            BrokerEntry broker = changed.broker();
            return withBrokers(brokers.plus(broker.brokerId(), broker));
        }
        if (change instanceof MetadataChange.BrokerRemoved removed) {
            return withBrokers(brokers.minus(removed.brokerId()));
        }
        if (change instanceof MetadataChange.TopicChanged changed) {
            return withTopic(changed.topic());
        }
        if (change instanceof MetadataChange.TopicDeleted deleted) {
            return withoutTopic(deleted.topicId());
        }
        if (change instanceof MetadataChange.PartitionChanged changed) {
            return withPartition(changed.partition());
        }
        if (change instanceof MetadataChange.MoveThrottleChanged changed) {
            return new MetadataImage(
                    version,
                    featureLevel,
                    changed.bytesPerSecond(),
                    access,
                    tiers,
                    brokers,
                    topics,
                    topicIds);
        }
        if (change instanceof MetadataChange.AccessChanged changed) {
            return new MetadataImage(
                    version,
                    featureLevel,
                    moveThrottle,
                    access.apply(changed.change()),
                    tiers,
                    brokers,
                    topics,
                    topicIds);
        }
        if (change instanceof MetadataChange.TierChanged changed) {
            return new MetadataImage(
                    version,
                    featureLevel,
                    moveThrottle,
                    access,
                    tiers.apply(changed.change()),
                    brokers,
                    topics,
                    topicIds);
        }
        MetadataChange.FeatureLevelChanged changed = (MetadataChange.FeatureLevelChanged) change;
        return new MetadataImage(
                version,
                changed.featureLevel(),
                moveThrottle,
                access,
                tiers,
                brokers,
                topics,
                topicIds);
    }

    private MetadataImage withBrokers(PSortedMap<Integer, BrokerEntry> changed) {
        return new MetadataImage(
                version, featureLevel, moveThrottle, access, tiers, changed, topics, topicIds);
    }

    private MetadataImage withTopic(TopicEntry topic) {
        TopicId named = topicIds.get(topic.name());
        check(
                named == null || named.equals(topic.topicId()),
                "topic %s has the id %s already, cannot change it to %s",
                topic.name(),
                named,
                topic.topicId());
        TopicImage image =
                topic(topic.topicId())
                        .map(present -> present.with(topic))
                        .orElseGet(() -> TopicImage.created(topic));
        return new MetadataImage(
                version,
                featureLevel,
                moveThrottle,
                access,
                tiers,
                brokers,
                topics.plus(topic.topicId(), image),
                topicIds.plus(topic.name(), topic.topicId()));
    }

    private MetadataImage withoutTopic(TopicId topicId) {
        TopicImage deleted = topics.get(topicId);
        check(deleted != null, "cannot delete the unknown topic %s", topicId);
        return new MetadataImage(
                version,
                featureLevel,
                moveThrottle,
                access,
                tiers,
                brokers,
                topics.minus(topicId),
                topicIds.minus(deleted.topic().name()));
    }

    private MetadataImage withPartition(PartitionEntry partition) {
        TopicImage topic = topics.get(partition.topicId());
        check(topic != null, "partition %s belongs to an unknown topic", partition);
        return new MetadataImage(
                version,
                featureLevel,
                moveThrottle,
                access,
                tiers,
                brokers,
                topics.plus(partition.topicId(), topic.with(partition)),
                topicIds);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MetadataImage that
                && version.equals(that.version)
                && featureLevel == that.featureLevel
                && moveThrottle.equals(that.moveThrottle)
                && access.equals(that.access)
                && tiers.equals(that.tiers)
                && brokers.equals(that.brokers)
                && topics.equals(that.topics);
    }

    @Override
    public int hashCode() {
        return version.hashCode();
    }

    @Override
    public String toString() {
        return "metadata "
                + version
                + ": "
                + brokers.size()
                + " brokers, "
                + topicIds.size()
                + " topics";
    }

    /** Returns whether a topic still takes its retention from the nodes' configuration (P32). */
    public boolean hasTopicWithoutStoredDefaults() {
        return topicIdsByName().values().stream()
                .anyMatch(id -> topic(id).orElseThrow().topic().storedDefaults().isEmpty());
    }

    /**
     * Returns the replicas of a new topic. A configured 0 means three, or the number of brokers if
     * there are fewer. Brokers that are being decommissioned do not count.
     */
    public int defaultReplicationFactor(int configured) {
        long count = brokers().stream().filter(each -> !each.decommissioning()).count();
        return configured > 0
                ? configured
                : (int) Math.max(1, Math.min(TopicEntry.DEFAULT_REPLICAS, count));
    }
}
