// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.config.TopicSetting;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.RecoveryReview;
import io.taffrail.model.recovery.RecoveryReview.Finding;
import io.taffrail.model.recovery.RecoveryReview.Kind;
import io.taffrail.model.recovery.SurvivingNodeReport;
import io.taffrail.model.tier.TierChange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Computes the first metadata of a cluster that an operator rebuilds from its surviving nodes
 * (P24). The surviving controller may have missed any number of changes. So its state gives only
 * names, settings and assignments. The surviving logs decide which topics exist and which replicas
 * may lead.
 */
public final class RecoveryDecision {
    /**
     * Distance of the new epochs, term and index from the highest known ones. Lost nodes may have
     * used higher ones, which clients and the positions of groups still contain.
     */
    static final int MARGIN = 1_000_000;

    /**
     * Ids that are skipped: a million blocks, and a thousandth of the ids that a secured node can
     * give out.
     */
    static final long PRODUCER_ID_MARGIN = 1_000_000_000L;

    private static final Map<String, String> NO_RETENTION =
            Map.of(TopicSetting.RETENTION_MS.key(), "-1", TopicSetting.RETENTION_BYTES.key(), "-1");

    private static final Comparator<SurvivingNodeReport.Log> BY_WHAT_IT_HAS =
            Comparator.comparingInt(SurvivingNodeReport.Log::lastEpoch)
                    .thenComparingLong(SurvivingNodeReport.Log::endOffset);

    /** Fixed shape of the topic {@link TopicEntry#GROUPS}, which only brokers know. */
    public record GroupsTopic(int partitions, Map<String, String> configs) {}

    /** New state, and what the operator must know about it. */
    public record Result(ControllerState state, RecoveryReview review) {}

    private final ControllerState old;
    private final RecoveryRequest request;
    private final GroupsTopic groups;
    private final TierRecovery tiers;
    private final SortedMap<Integer, SurvivingNodeReport> brokers = new TreeMap<>();
    private final MetadataVersion version;
    private final List<Finding> findings = new ArrayList<>();
    private final SortedMap<String, Map<String, String>> formerRetention = new TreeMap<>();
    private MetadataImage image;

    private RecoveryDecision(ControllerState old, RecoveryRequest request, GroupsTopic groups) {
        this.old = old;
        this.request = request;
        this.groups = groups;
        this.tiers = new TierRecovery(old.image(), request);
        this.image = old.image();
        long term = image.version().term();
        long index = image.version().index();
        for (SurvivingNodeReport each : request.survivors()) {
            each.brokerEpoch().ifPresent(any -> brokers.put(each.nodeId(), each));
            MetadataVersion logged = each.controllerVersion().orElse(MetadataVersion.NONE);
            term = Math.max(term, each.appliedMetadata().term());
            index =
                    Math.max(
                            Math.max(index, logged.index()),
                            Math.max(each.appliedMetadata().index(), each.brokerEpoch().orElse(0)));
        }
        this.version = new MetadataVersion(term + MARGIN, index + MARGIN);
    }

    /**
     * Returns the state with which the recovered cluster begins. All brokers are fenced in it, and
     * no partition has a leader.
     *
     * @param old state of {@link RecoveryRequest#newestController} at the end of its log
     */
    public static Result decide(ControllerState old, RecoveryRequest request, GroupsTopic groups) {
        return new RecoveryDecision(old, request, groups).decide();
    }

    private Result decide() {
        int level =
                request.survivors().stream()
                        .mapToInt(SurvivingNodeReport::featureLevel)
                        .reduce(image.featureLevel(), Math::max);
        if (image.featureLevel() < FeatureLevelDecision.MIGRATED
                && level >= FeatureLevelDecision.MIGRATED) {
            FeatureLevelDecision.migration(image).forEach(this::apply); // the controller missed it
        }
        apply(new MetadataChange.FeatureLevelChanged(level));
        if (level < FeatureLevel.POINT_TERMS) {
            // Older brokers would look for the points in the folder of the new cluster (B20).
            image.tiers()
                    .backups()
                    .ending()
                    .forEach(change ->
                            apply(
                                    new MetadataChange.TierChanged(
                                            new TierChange.BackupChanged(change))));
        }
        List<BrokerEntry> lost =
                image.brokers().stream()
                        .filter(each -> !brokers.containsKey(each.brokerId()))
                        .toList();
        lost.forEach(each -> apply(new MetadataChange.BrokerChanged(each.withFenced(true))));
        brokers.values()
                .forEach(each -> apply(new MetadataChange.BrokerChanged(registration(each))));
        for (TopicImage topic : DecisionBuilder.topics(image)) {
            apply(
                    new MetadataChange.TierChanged(
                            new TierChange.TopicRemoved(topic.topic().topicId())));
            apply(new MetadataChange.TopicDeleted(topic.topic().topicId()));
        }
        for (SurvivingTopic topic : SurvivingTopic.of(old.image(), List.copyOf(brokers.values()))) {
            if (image.topic(topic.name()).isPresent()) {
                note(Kind.DELETED_TOPIC, topic, List.copyOf(topic.logs().keySet()));
            } else {
                recover(topic);
            }
        }
        return new Result(
                new ControllerState(image.at(version), ledger(lost)),
                new RecoveryReview(
                        old.ledger().lastTimeMs(),
                        lost.stream().map(BrokerEntry::brokerId).toList(),
                        findings,
                        formerRetention));
    }

    private void apply(MetadataChange change) {
        image = image.apply(change);
    }

    private void note(Kind kind, SurvivingTopic topic, List<Integer> partitions) {
        if (!partitions.isEmpty()) {
            findings.add(new Finding(kind, topic.name(), topic.id(), partitions));
        }
    }

    /**
     * Returns the registration that the directory remembers, so that its mark of a clean stop is
     * valid (P3). The broker sends its addresses when it registers again.
     */
    private BrokerEntry registration(SurvivingNodeReport broker) {
        Optional<BrokerEntry> known = old.image().broker(broker.nodeId());
        return new BrokerEntry(
                broker.nodeId(),
                broker.brokerEpoch().orElseThrow(),
                new UUID(0, 0),
                known.map(BrokerEntry::endpoints).orElse(List.of()),
                known.flatMap(BrokerEntry::rack),
                List.of(new BrokerEntry.Directory(broker.directoryId(), false)),
                FeatureLevel.MIN,
                image.featureLevel(),
                known.map(BrokerEntry::softwareVersion).orElse(""),
                old.ledger().lastTimeMs(),
                true,
                false,
                false,
                known.map(BrokerEntry::decommissioning).orElse(false));
    }

    /**
     * Returns the ledger. The disks of lost brokers are declared lost, because they belong to the
     * former cluster.
     */
    private ControllerOnlyState ledger(List<BrokerEntry> lost) {
        ControllerOnlyState ledger =
                ControllerOnlyState.EMPTY
                        .atLeast(old.ledger().lastTimeMs())
                        .withDefaults(old.ledger().defaults())
                        .withNextProducerId(old.ledger().nextProducerId() + PRODUCER_ID_MARGIN);
        for (SurvivingNodeReport broker : brokers.values()) {
            ledger = ledger.withServed(broker.directoryId(), broker.brokerEpoch().orElseThrow());
        }
        for (BrokerEntry broker : lost) {
            for (BrokerEntry.Directory directory : broker.directories()) {
                ledger = ledger.withLost(directory.id(), true);
            }
        }
        return ledger;
    }

    private void recover(SurvivingTopic topic) {
        TopicEntry entry =
                tiers.withSetting(
                        topic.known()
                                .map(known -> withSafeRetention(known.topic()))
                                .orElseGet(() -> adopt(topic)),
                        topic);
        apply(new MetadataChange.TopicChanged(entry));
        tiers.changesFor(topic).forEach(change -> apply(new MetadataChange.TierChanged(change)));
        int count =
                topic.name().equals(TopicEntry.GROUPS)
                        ? groups.partitions()
                        : topic.partitionCount();
        List<Integer> unknown = new ArrayList<>();
        List<Integer> empty = new ArrayList<>();
        List<Integer> doubtful = new ArrayList<>();
        List<Integer> damaged = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            Optional<PartitionEntry> known = old.image().partition(topic.id(), number);
            SortedMap<Integer, SurvivingNodeReport.Log> logs = topic.logsOf(number);
            PartitionEntry partition = partition(entry, number, known, logs);
            apply(new MetadataChange.PartitionChanged(partition));
            if (known.isEmpty()) {
                unknown.add(number);
            }
            if (logs.isEmpty()) {
                empty.add(number);
            } else if (partition.replicas().size() - logs.size() >= partition.effectiveMinIsr()) {
                doubtful.add(number);
            }
            if (logs.keySet().stream().anyMatch(id -> mayLackRecords(known, id, logs))) {
                damaged.add(number);
            }
        }
        note(
                topic.known().isEmpty() ? Kind.UNKNOWN_TOPIC : Kind.UNKNOWN_PARTITIONS,
                topic,
                unknown);
        note(Kind.NO_REPLICA, topic, empty);
        note(Kind.MAY_LACK_RECORDS, topic, doubtful);
        note(Kind.DAMAGED_REPLICA, topic, damaged);
    }

    /**
     * Also asks the metadata, because a log forgets that it is suspect once it has reported that.
     */
    private static boolean mayLackRecords(
            Optional<PartitionEntry> known,
            int brokerId,
            Map<Integer, SurvivingNodeReport.Log> logs) {
        return logs.get(brokerId).damaged()
                || known.flatMap(each -> each.replicaOn(brokerId))
                        .filter(replica -> replica.fault().mayLackRecords())
                        .isPresent();
    }

    /** Returns the mark of a partition. A loss that waited for an operator still does (I10). */
    private Optional<PossibleLoss> loss(
            Optional<PartitionEntry> known, SortedMap<Integer, SurvivingNodeReport.Log> logs) {
        Optional<PossibleLoss> marked = known.flatMap(PartitionEntry::loss);
        if (logs.isEmpty()
                || image.featureLevel() < FeatureLevel.LOSSES
                || known.filter(PartitionEntry::lacksCompleteReplica).isEmpty()) {
            return marked;
        }
        PossibleLoss waiting =
                new PossibleLoss(
                        PossibleLoss.Cause.UNCLEAN_ELECTION,
                        OptionalLong.of(logs.get(newest(logs).get(0)).endOffset()));
        return Optional.of(marked.map(waiting::and).orElse(waiting));
    }

    private TopicEntry withSafeRetention(TopicEntry known) {
        if (!request.mayLackChanges() || known.internal()) {
            return known;
        }
        SortedMap<String, String> former = new TreeMap<>(known.configs());
        former.keySet().retainAll(NO_RETENTION.keySet());
        if (!former.isEmpty()) {
            formerRetention.put(known.name(), former);
        }
        Map<String, String> configs = new TreeMap<>(known.configs());
        configs.putAll(NO_RETENTION);
        return known.withConfigs(configs);
    }

    /** Returns a topic whose own settings are unknown. It gets settings that keep every record. */
    private TopicEntry adopt(SurvivingTopic topic) {
        Map<String, String> keepAll = new TreeMap<>(NO_RETENTION);
        keepAll.put(TopicSetting.CLEANUP_POLICY.key(), "delete");
        TopicEntry entry =
                new TopicEntry(
                        topic.id(),
                        topic.name(),
                        new TreeMap<>(
                                topic.name().equals(TopicEntry.GROUPS)
                                        ? groups.configs()
                                        : keepAll),
                        PartitionerType.MURMUR2,
                        topic.logs().values().stream().mapToInt(Map::size).max().orElseThrow());
        return image.featureLevel() >= FeatureLevel.STORED_RETENTION
                ? entry.withStoredDefaults(old.ledger().defaults().toStore(entry.configs()))
                : entry;
    }

    /**
     * Returns a partition whose ELR are the replicas with the newest log. Their election does not
     * count as unclean. So a replica with committed records that they lack keeps these records, and
     * reports it (I6).
     */
    private PartitionEntry partition(
            TopicEntry topic,
            int number,
            Optional<PartitionEntry> known,
            SortedMap<Integer, SurvivingNodeReport.Log> logs) {
        List<Integer> assigned =
                known.map(each -> each.replicas().stream().map(ReplicaEntry::brokerId).toList())
                        .orElse(List.of());
        boolean asKnown = known.isPresent() && assigned.containsAll(logs.keySet());
        List<Integer> brokerIds =
                asKnown ? assigned : assignment(assigned, logs.keySet(), topic.replicationFactor());
        List<Integer> adding = asKnown ? known.get().adding() : List.of();
        List<Integer> removing = asKnown ? known.get().removing() : List.of();
        int lastEpoch =
                logs.values().stream()
                        .mapToInt(SurvivingNodeReport.Log::lastEpoch)
                        .reduce(known.map(PartitionEntry::leaderEpoch).orElse(0), Math::max);
        return new PartitionEntry(
                topic.topicId(),
                number,
                brokerIds.stream().map(id -> replica(id, logs.containsKey(id))).toList(),
                OptionalInt.empty(),
                Math.addExact(lastEpoch, MARGIN),
                known.map(PartitionEntry::partitionEpoch).orElse(0L) + MARGIN,
                List.of(),
                newest(logs),
                logs.isEmpty() ? List.of(onAnUnknownDisk(brokerIds.get(0))) : List.of(),
                TopicElectionSettings.of(topic, old.ledger().defaults())
                        .effectiveMinIsr(
                                brokerIds.size() - Math.max(adding.size(), removing.size())),
                false,
                adding,
                removing,
                known.map(PartitionEntry::uncleanEpoch).orElse(0),
                loss(known, logs),
                0);
    }

    /**
     * Returns the brokers of a partition that was created or moved after the controller's last
     * entry: all that have its log, and further ones up to the replication factor.
     */
    private List<Integer> assignment(List<Integer> assigned, Set<Integer> holders, int factor) {
        return Stream.of(
                        holders,
                        assigned,
                        brokers.keySet(),
                        image.brokers().stream().map(BrokerEntry::brokerId).toList())
                .<Integer>flatMap(Collection::stream)
                .distinct()
                .limit(Math.max(holders.size(), factor))
                .toList();
    }

    /** Returns a last known member that no election takes for the broker's present replica. */
    private static ReplicaEntry onAnUnknownDisk(int brokerId) {
        return new ReplicaEntry(
                brokerId, new DirectoryId(new UUID(0, 0)), false, ReplicaFault.LOST, 0);
    }

    private ReplicaEntry replica(int brokerId, boolean hasLog) {
        DirectoryId directory = image.broker(brokerId).orElseThrow().directories().get(0).id();
        ReplicaFault fault = brokers.containsKey(brokerId) ? ReplicaFault.NONE : ReplicaFault.LOST;
        // A log that is missing at the start must count as lost only if it was reported (P4).
        return new ReplicaEntry(brokerId, directory, true, fault, hasLog ? 0 : version.index());
    }

    /**
     * Returns the brokers with the highest last epoch, then the highest log end. A log that
     * retention has emptied has no epoch, so logs that end below the start of another one are left
     * out first.
     */
    private static List<Integer> newest(SortedMap<Integer, SurvivingNodeReport.Log> logs) {
        long start =
                logs.values().stream()
                        .mapToLong(SurvivingNodeReport.Log::startOffset)
                        .max()
                        .orElse(0);
        Optional<SurvivingNodeReport.Log> best =
                logs.values().stream().filter(log -> log.endOffset() >= start).max(BY_WHAT_IT_HAS);
        return logs.keySet().stream()
                .filter(id -> BY_WHAT_IT_HAS.compare(logs.get(id), best.orElseThrow()) == 0)
                .toList();
    }
}
