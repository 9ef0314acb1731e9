// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.TierRequest;
import io.taffrail.logstore.LogExport;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimHistory;
import io.taffrail.simulation.StoredRecord;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Checks the invariants of tiered storage, from outside of all nodes. The numbers in its messages
 * are those of docs/internals/tier-rules.md. Reports only the first violation.
 */
final class TierInvariants implements SimBucket.Listener {
    private record Key(TopicId topicId, int partition) {}

    private final SimCluster cluster;
    private final BucketContents contents = new BucketContents();
    private final Map<Key, UploadedLog> logs = new HashMap<>();
    private final Set<String> everNeeded = new HashSet<>();
    private final Map<Key, Integer> shortLeaders = new HashMap<>(); // leader epochs
    private MetadataImage image = MetadataImage.EMPTY; // after the last decision
    private List<PartitionEntry> partitions = List.of(); // tiered ones of that image
    private long decidedIndex;
    private boolean violated;

    TierInvariants(SimCluster cluster) {
        this.cluster = cluster;
    }

    void violated(String what) {
        if (!violated) {
            violated = true;
            cluster.world().failed("invariant", new AssertionError("tier " + what));
        }
    }

    private SimulatedStore store() {
        return SimTiers.of(cluster).bucket().snapshot();
    }

    UploadedLog logOf(PartitionEntry entry) {
        return logs.computeIfAbsent(
                new Key(entry.topicId(), entry.partition()), any -> new UploadedLog());
    }

    private TierState stateOf(PartitionEntry entry) {
        return image.tiers().stateOf(entry.topicId(), entry.partition());
    }

    /** Returns the partitions of all tiered topics. */
    List<PartitionEntry> partitions() {
        return partitions;
    }

    private void moveTo(MetadataImage next) {
        image = next;
        partitions =
                next.tiers().topics().keySet().stream()
                        .map(id -> next.topic(id).orElseThrow())
                        .sorted(Comparator.comparing(topic -> topic.topic().name()))
                        .flatMap(topic -> topic.partitions().stream())
                        .toList();
    }

    String nameOf(PartitionEntry entry) {
        return image.topic(entry.topicId()).orElseThrow().topic().name();
    }

    private String describe(PartitionEntry entry) {
        return nameOf(entry) + "-" + entry.partition();
    }

    // Decisions

    /** Called when another cluster begins. Its log starts may be older. */
    void onSuccession(MetadataImage first) {
        moveTo(first);
        decidedIndex = first.version().index();
    }

    /** Checks a decision, when the first controller makes it. */
    void onDecision(
            ControllerState state,
            MetadataCommand command,
            CommandResult decision,
            MetadataVersion at) {
        if (at.index() <= decidedIndex) {
            return;
        }
        decidedIndex = at.index();
        moveTo(state.after(decision, at).image());
        boolean restores =
                command instanceof MetadataCommand.ChangeTiers tiers
                        && tiers.request() instanceof TierRequest.Restore;
        for (MetadataChange change : decision.changes()) {
            if (change instanceof MetadataChange.TierChanged tier
                    && tier.change() instanceof TierChange.StateChanged changed) {
                PartitionEntry entry =
                        image.partition(changed.topicId(), changed.partition()).orElseThrow();
                if (restores) {
                    logOf(entry).forgetProducers();
                }
                onState(
                        entry,
                        changed.state(),
                        restores
                                || state.image()
                                        .tiers()
                                        .stateOf(entry.topicId(), entry.partition())
                                        .outdated());
            }
        }
    }

    /**
     * @param fromBucket whether the state comes from a manifest, whose log start may be older
     */
    private void onState(PartitionEntry entry, TierState state, boolean fromBucket) {
        UploadedLog log = logOf(entry);
        long formerStart = log.startOffset();
        cluster.world()
                .note(
                        "tier of %s: start %d, local %d, uploaded %d, %s"
                                .formatted(
                                        describe(entry),
                                        state.logStartOffset(),
                                        state.localStartOffset(),
                                        state.uploadedEndOffset(),
                                        state.manifest()
                                                .map(name ->
                                                        name.leaderEpoch() + "-" + name.counter())
                                                .orElse("no manifest")));
        boolean lacksOnlyDeleted = fromBucket && log.endOffset() == formerStart;
        if ((state.logStartOffset() < formerStart && !fromBucket)
                || (state.uploadedEndOffset() < log.endOffset() && !lacksOnlyDeleted)) {
            violated(
                    "2: %s had the offsets from %d to %d, and now has %s"
                            .formatted(describe(entry), formerStart, log.endOffset(), state));
        }
        log.moveTo(state);
        committed(entry)
                .ifPresent(found -> {
                    everNeeded.addAll(found.keys());
                    found.records().forEach(record -> onUploaded(entry, log, record));
                });
        if (state.logStartOffset() > formerStart && !fromBucket) {
            checkLogStart(entry, log);
        }
        checkRestore(entry);
    }

    private Optional<BucketContents.Restorable> committed(PartitionEntry entry) {
        Optional<ManifestPointer> pointer = stateOf(entry).uploaded();
        try {
            SimulatedStore store = store();
            return pointer.isEmpty()
                    ? Optional.empty()
                    : Optional.of(
                            contents.read(
                                    store,
                                    new PartitionObjects(store, entry.partition())
                                            .manifest(pointer.get())));
        } catch (StoreException e) {
            violated(
                    "1: the committed manifest of %s is not whole: %s"
                            .formatted(describe(entry), e.getMessage()));
            return Optional.empty();
        }
    }

    private void onUploaded(PartitionEntry entry, UploadedLog log, StoredRecord record) {
        if (log.at(record.offset()).isPresent()) {
            requireSame(entry, record);
            return;
        }
        if (!log.add(record)) {
            violated("1, I9: %s has a batch twice: %s".formatted(describe(entry), record));
        }
        if (record.aborted()) {
            SimTiers.of(cluster).count(TierEffect.ABORTED_UPLOAD);
        }
        SimHistory history = cluster.clients().history();
        if (nameOf(entry).equals(SimCluster.TOPIC) && !history.isLossy()) {
            history.uploaded(record.value().orElseThrow(), entry.partition(), record.offset());
        }
    }

    private void requireSame(PartitionEntry entry, StoredRecord record) {
        logOf(entry)
                .at(record.offset())
                .filter(known -> !known.equals(record))
                .ifPresent(known ->
                        violated(
                                "2: %s had %s, and now has %s"
                                        .formatted(describe(entry), known, record)));
    }

    /** Checks that an operator or retention has asked for a new log start (S5). */
    private void checkLogStart(PartitionEntry entry, UploadedLog log) {
        SimHistory history = cluster.clients().history();
        boolean isMain = nameOf(entry).equals(SimCluster.TOPIC);
        if (isMain && log.startOffset() <= history.mayBeginAt(entry.partition())) {
            return;
        }
        if (!isMain || !mayHaveExpired(entry, log)) {
            violated(
                    "1: %s has lost its records below %d, which neither retention nor an operator has asked for"
                            .formatted(describe(entry), log.startOffset()));
            return;
        }
        history.deleting(entry.partition(), log.startOffset());
        SimTiers.of(cluster).count(TierEffect.EXPIRY);
    }

    private boolean mayHaveExpired(PartitionEntry entry, UploadedLog log) {
        long nowMs =
                cluster.brokers().stream()
                        .mapToLong(broker -> broker.clock().wallMs())
                        .max()
                        .orElseThrow();
        return switch (cluster.options().tier().orElseThrow().retention()) {
            case UNLIMITED -> false;
            case AGE ->
                    log.at(log.startOffset() - 1)
                            .filter(last -> nowMs - last.appendTimeMs() < TierOptions.RETENTION_MS)
                            .isEmpty();
            case BYTES ->
                    cluster.invariants()
                            .leadersLog(entry)
                            .filter(local -> keptBytes(log, local) < TierOptions.RETENTION_BYTES)
                            .isEmpty();
        };
    }

    /** Returns the size of the whole log. Up to one local segment counts twice. */
    private static long keptBytes(UploadedLog log, PartitionLog local) {
        return log.between(log.startOffset(), log.endOffset())
                        .mapToLong(StoredRecord::entryBytes)
                        .sum()
                + new LogExport(local)
                        .segments().stream()
                                .filter(segment -> segment.endOffset() > log.endOffset())
                                .mapToLong(segment -> segment.summary().logBytes())
                                .sum();
    }

    // The bucket

    @Override
    public void onPut(String key) {
        contents.onPut(key);
        onChange(key);
    }

    @Override
    public void onDelete(String key) {
        if (!everNeeded.contains(key)
                && ObjectKey.parse(key)
                        .filter(found ->
                                !image.tiers().retired().containsKey(found.name().tierId()))
                        .isPresent()) {
            SimTiers.of(cluster).count(TierEffect.ORPHAN_DELETED);
        }
        onChange(key);
    }

    @Override
    public void onLatePuts() {
        partitions().forEach(this::checkRestore);
    }

    private void onChange(String key) {
        Optional<ObjectKey> changed = ObjectKey.parse(key);
        for (PartitionEntry entry : partitions()) {
            if (changed.filter(
                            found ->
                                    found.partition() == entry.partition()
                                            && lineageOf(entry).contains(found.name().tierId()))
                    .isPresent()) {
                if (!stateOf(entry).outdated()) {
                    var _ = committed(entry);
                }
                checkRestore(entry);
            }
        }
    }

    /** Returns whether an object's tier is retired, or has committed a later manifest. */
    boolean isOvertaken(ObjectKey key) {
        return image.tiers().retired().containsKey(key.name().tierId())
                || partitionAfter(key).isPresent();
    }

    /** Returns the cleared offset of a committed manifest that is later than an object, or 0. */
    long clearedOffsetAfter(ObjectKey key) {
        return partitionAfter(key)
                .flatMap(this::committed)
                .map(found -> found.manifest().getClearedOffset())
                .orElse(0L);
    }

    private Optional<PartitionEntry> partitionAfter(ObjectKey key) {
        return partitions().stream()
                .filter(entry -> entry.partition() == key.partition())
                .filter(entry -> stateOf(entry).manifest().filter(key.name()::isBefore).isPresent())
                .findFirst();
    }

    private List<TierId> lineageOf(PartitionEntry entry) {
        return image.tiers().of(entry.topicId()).orElseThrow().lineageOf(entry.partition());
    }

    /** Checks what a restore from the bucket alone would give. */
    private void checkRestore(PartitionEntry entry) {
        UploadedLog log = logOf(entry);
        try {
            SimulatedStore store = store();
            Optional<TierManifest> highest =
                    new PartitionObjects(store, entry.partition())
                            .highestManifest(lineageOf(entry));
            long start = highest.map(TierManifest::getLogStartOffset).orElse(0L);
            long end = highest.map(found -> found.getEnd().getOffset()).orElse(0L);
            long committedEnd =
                    cluster.invariants().committedEnd(entry.topicId(), entry.partition());
            if (start > log.startOffset()
                    || Math.max(end, log.startOffset()) < log.endOffset()
                    || end > committedEnd) {
                violated(
                        "3: a restore of %s gives the offsets from %d to %d, but %d to %d are uploaded, and %d committed"
                                .formatted(
                                        describe(entry),
                                        start,
                                        end,
                                        log.startOffset(),
                                        log.endOffset(),
                                        committedEnd));
            }
            if (highest.isPresent()) {
                contents.read(store, highest.get())
                        .records()
                        .forEach(record -> requireSame(entry, record));
            }
        } catch (StoreException e) {
            violated("3: a restore of %s fails: %s".formatted(describe(entry), e.getMessage()));
        }
    }

    /**
     * Returns the keys that no committed manifest needs, except those of tiers that are only read.
     */
    List<String> garbage() {
        Set<String> needed = new HashSet<>();
        partitions()
                .forEach(entry -> committed(entry).ifPresent(found -> needed.addAll(found.keys())));
        Set<TierId> onlyRead = new HashSet<>();
        for (TieredStorageMetadata.Topic topic : image.tiers().topics().values()) {
            topic.tier().former().stream()
                    .map(FormerTier::tierId)
                    .filter(id -> !topic.tier().owned().contains(id))
                    .forEach(onlyRead::add);
        }
        return SimTiers.of(cluster).bucket().keys().stream()
                .filter(key ->
                        !needed.contains(key)
                                && ObjectKey.parse(key)
                                        .filter(found -> !onlyRead.contains(found.name().tierId()))
                                        .filter(found -> !isSpared(found))
                                        .isPresent())
                .toList();
    }

    /**
     * Returns whether an object is in a former tier in which a restore has met older records (S14).
     */
    private boolean isSpared(ObjectKey key) {
        return partitions().stream()
                .filter(entry -> entry.partition() == key.partition())
                .flatMap(entry -> committed(entry).stream())
                .map(BucketContents.Restorable::manifest)
                .filter(manifest ->
                        manifest.getLogStartOffset() < manifest.getSweepFormerFromOffset())
                .flatMap(manifest ->
                        TierTranslator.toModel(manifest.getTopic().getPlace()).former().stream())
                .anyMatch(former -> former.tierId().equals(key.name().tierId()));
    }

    /**
     * Returns whether each partition has committed a manifest with these settings, and its present
     * log start.
     */
    boolean allManifestsHave(String setting, String value) {
        return partitions().stream()
                .allMatch(entry ->
                        committed(entry)
                                .map(BucketContents.Restorable::manifest)
                                .filter(manifest ->
                                        value.equals(
                                                        manifest.getTopic()
                                                                .getConfigsMap()
                                                                .get(setting))
                                                && manifest.getLogStartOffset()
                                                        == logOf(entry).startOffset())
                                .isPresent());
    }

    // The brokers

    /** Checks that the logs of the replicas continue the bucket (S4, S8). */
    void checkStep() {
        for (PartitionEntry entry : partitions()) {
            UploadedLog log = logOf(entry);
            for (ReplicaEntry replica : entry.replicas()) {
                cluster.brokers()
                        .get(replica.brokerId())
                        .log(entry)
                        .filter(local -> local.logStartOffset() > log.endOffset())
                        .ifPresent(local ->
                                violated(
                                        "1: broker %d has deleted %s below %d, but the uploaded end is %d"
                                                .formatted(
                                                        replica.brokerId(),
                                                        describe(entry),
                                                        local.logStartOffset(),
                                                        log.endOffset())));
            }
            entry.leader()
                    .ifPresent(leader -> checkLeader(entry, cluster.brokers().get(leader), log));
        }
    }

    private void checkLeader(PartitionEntry entry, SimBroker broker, UploadedLog log) {
        Key key = new Key(entry.topicId(), entry.partition());
        Optional<PartitionLog> leading = cluster.invariants().leadersLog(entry);
        if (leading.isEmpty()) {
            broker.log(entry)
                    .filter(local -> local.logEndOffset() < log.endOffset())
                    .ifPresent(local -> shortLeaders.put(key, entry.leaderEpoch()));
            return;
        }
        if (shortLeaders.remove(key, entry.leaderEpoch())) {
            SimTiers.of(cluster).count(TierEffect.LEADER_RESTART);
        }
        PartitionLog local = leading.get();
        long last = log.endOffset() - 1;
        boolean differs =
                last >= Math.max(local.logStartOffset(), log.startOffset())
                        && !local.epochOf(last)
                                .equals(
                                        OptionalInt.of(
                                                log.at(last)
                                                        .map(StoredRecord::leaderEpoch)
                                                        .orElse(-1)));
        if (local.logEndOffset() <= last || differs) {
            violated(
                    "2: %s leads %s with a log from %d to %d, which does not continue the uploaded end %d"
                            .formatted(
                                    broker,
                                    describe(entry),
                                    local.logStartOffset(),
                                    local.logEndOffset(),
                                    log.endOffset()));
        }
    }
}
