// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierTopic;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/**
 * Finds the tiered topics in an object store from its manifests and listings alone, without the
 * cluster's metadata. Its futures fail with a {@link StoreException} if the store fails.
 * Thread-safe.
 *
 * @param threads executor for requests, which block
 */
public record TierCatalog(ObjectStore store, Executor threads) {
    /** Number of partitions that are tried for the description of a topic. */
    private static final int SAMPLES = 5;

    /**
     * Folder of a tier.
     *
     * @param partitions number of partitions, as far as one manifest and the folders show it
     */
    public record Folder(String topic, TopicTier tier, int partitions) {}

    /**
     * Folders of a store.
     *
     * @param readable those with a manifest, ordered by the topic's name
     * @param unreadable reason for each one whose manifests are damaged or missing
     */
    public record Contents(List<Folder> readable, SortedMap<TierId, String> unreadable) {
        /**
         * Returns the tier that has taken over {@code tierId}, so that this one is no longer whole.
         */
        public Optional<TierId> successorOf(TierId tierId) {
            return readable.stream()
                    .map(Folder::tier)
                    .filter(tier -> !tier.tierId().equals(tierId) && tier.owned().contains(tierId))
                    .map(TopicTier::tierId)
                    .findFirst();
        }
    }

    /**
     * Tiers of a store, each of them either as a topic or with the reason why it cannot be read.
     *
     * @param topics ordered by name
     */
    public record Inventory(List<StoredTopic> topics, SortedMap<TierId, String> unreadable) {}

    private record Sample(TierId tierId, Optional<Folder> folder, Optional<String> failure) {}

    /** Partition without its nodes, which would take too much memory for a large topic. */
    private record Summary(StoredTopic.Partition partition, TierTopic topic, long metadataIndex) {}

    /** Finds all tiers. Reads one manifest of each. */
    public CompletableFuture<Contents> contents() {
        return ParallelStoreRequests.call("", store::folders, threads)
                .thenCompose(names ->
                        ParallelStoreRequests.map(
                                names.stream()
                                        .flatMap(name -> TierId.parse(name).stream())
                                        .toList(),
                                this::sample,
                                threads))
                .thenApply(TierCatalog::contents);
    }

    private static Contents contents(List<Sample> samples) {
        SortedMap<TierId, String> unreadable = new TreeMap<>();
        samples.forEach(
                sample -> sample.failure.ifPresent(why -> unreadable.put(sample.tierId, why)));
        List<Folder> readable =
                samples.stream()
                        .flatMap(sample -> sample.folder.stream())
                        .sorted(Comparator.comparing(Folder::topic))
                        .toList();
        // The successor of a tier deletes its manifests, and keeps its data.
        readable.forEach(folder -> unreadable.keySet().removeAll(folder.tier.owned()));
        return new Contents(readable, unreadable);
    }

    private Sample sample(TierId tierId) throws StoreException {
        List<Integer> partitions =
                partitionsWith(ObjectKey.Kind.MANIFEST, tierId).stream()
                        .sorted(Comparator.reverseOrder())
                        .limit(SAMPLES)
                        .toList();
        Optional<String> failure = Optional.empty();
        for (int partition : partitions) {
            try {
                Optional<TierManifest> manifest =
                        new PartitionObjects(store, partition).highestManifest(List.of(tierId));
                if (manifest.isPresent()) {
                    TierTopic topic = manifest.get().getTopic();
                    Folder folder =
                            new Folder(
                                    topic.getName(),
                                    TierTranslator.toModel(topic.getPlace()),
                                    partitionCount(topic, tierId, partitions.get(0)));
                    return new Sample(tierId, Optional.of(folder), Optional.empty());
                }
            } catch (StoreException e) {
                failure = Optional.of(damageOf(e));
            }
        }
        if (failure.isEmpty() && !store.list(tierId + "/", "").isEmpty()) {
            failure =
                    Optional.of(
                            "it has objects but no manifest. That is harmless only if its topic was just created or deleted");
        }
        return new Sample(tierId, Optional.empty(), failure);
    }

    /** Counts the folders too, because the manifests may be older than the last partitions. */
    private int partitionCount(TierTopic topic, TierId tierId, int highestWithManifest)
            throws StoreException {
        int highest =
                partitionsWith(ObjectKey.Kind.DATA, tierId).stream()
                        .reduce(highestWithManifest, Math::max);
        return Math.max(topic.getPartitionCount(), highest + 1);
    }

    /** Returns the partitions that have objects of a kind in a tier, in ascending order. Blocks. */
    public List<Integer> partitionsWith(ObjectKey.Kind kind, TierId tierId) throws StoreException {
        return store.folders(kind.folderIn(tierId)).stream()
                .filter(name -> name.matches("[0-9]{1,4}"))
                .map(Integer::valueOf)
                .sorted()
                .toList();
    }

    private static String damageOf(StoreException failure) throws StoreException {
        if (failure.kind() != StoreException.Kind.DAMAGED) {
            throw failure;
        }
        return failure.getMessage();
    }

    /** Reads the highest manifest of each partition. Fails if the tier is gone. */
    public CompletableFuture<StoredTopic> describe(Folder folder) {
        return describeIfPresent(folder).thenApply(topic -> topic.orElseThrow(() -> gone(folder)));
    }

    private CompletionException gone(Folder folder) {
        return new CompletionException(
                new StoreException(
                        StoreException.Kind.MISSING,
                        "the tier %s in %s was deleted meanwhile"
                                .formatted(folder.tier.tierId(), store.location())));
    }

    /**
     * Describes all tiers that were found. One that has lost its manifests since then counts as
     * unreadable, not as gone: its deletion may be in progress, and would also take a backup that
     * is put back now.
     */
    public CompletableFuture<Inventory> describeAll(Contents contents) {
        List<CompletableFuture<Optional<StoredTopic>>> described =
                contents.readable.stream().map(this::describeIfPresent).toList();
        return CompletableFuture.allOf(described.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> described.stream().map(CompletableFuture::join).toList())
                .thenApply(topics -> inventory(contents, topics));
    }

    private static Inventory inventory(Contents contents, List<Optional<StoredTopic>> topics) {
        SortedMap<TierId, String> unreadable = new TreeMap<>(contents.unreadable);
        for (int i = 0; i < topics.size(); i++) {
            if (topics.get(i).isEmpty()) {
                unreadable.put(
                        contents.readable.get(i).tier.tierId(),
                        "it has just lost its manifests, because its topic is being deleted or taken over");
            }
        }
        return new Inventory(topics.stream().flatMap(Optional::stream).toList(), unreadable);
    }

    /**
     * Reads the highest manifest of each partition. Returns empty if the tier has lost its
     * manifests since it was found, because its topic was deleted or taken over.
     */
    private CompletableFuture<Optional<StoredTopic>> describeIfPresent(Folder folder) {
        return ParallelStoreRequests.map(
                        IntStream.range(0, folder.partitions).boxed().toList(),
                        partition -> summary(folder.tier, partition),
                        threads)
                .thenCompose(summaries -> complete(folder, summaries));
    }

    private CompletableFuture<Optional<StoredTopic>> complete(
            Folder folder, List<Summary> summaries) {
        Optional<TierTopic> newest = newest(summaries);
        int partitions = newest.map(TierTopic::getPartitionCount).orElse(0);
        return partitions > folder.partitions // the sampled manifest was older
                ? describeIfPresent(new Folder(folder.topic, folder.tier, partitions))
                : CompletableFuture.completedFuture(newest.map(each -> topic(each, summaries)));
    }

    private Summary summary(TopicTier tier, int partition) throws StoreException {
        PartitionSurvey.Result survey;
        try {
            survey =
                    PartitionSurvey.run(
                            new PartitionObjects(store, partition), tier.lineageOf(partition));
        } catch (StoreException e) {
            return withoutManifest(StoredTopic.Partition.unreadable(partition, damageOf(e)));
        }
        StoredTopic.Partition stored = StoredTopic.Partition.of(survey);
        return survey.found()
                .filter(found -> ObjectKey.of(found).name().tierId().equals(tier.tierId()))
                .map(own -> new Summary(stored, own.getTopic(), own.getMetadataIndex()))
                .orElse(withoutManifest(stored));
    }

    private static Summary withoutManifest(StoredTopic.Partition partition) {
        return new Summary(partition, TierTopic.getDefaultInstance(), -1);
    }

    private static Optional<TierTopic> newest(List<Summary> summaries) {
        return summaries.stream()
                .filter(each -> each.metadataIndex >= 0)
                .max(Comparator.comparingLong(Summary::metadataIndex))
                .map(Summary::topic);
    }

    private static StoredTopic topic(TierTopic newest, List<Summary> summaries) {
        return new StoredTopic(
                newest.getName(),
                TierTranslator.toModel(newest.getPlace()),
                newest.getClusterId(),
                newest.getReplicationFactor(),
                new TreeMap<>(newest.getConfigsMap()),
                summaries.stream().map(Summary::partition).toList());
    }
}
