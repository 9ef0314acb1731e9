// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.internal.v1.TierChunk;
import io.taffrail.api.internal.v1.TierEnd;
import io.taffrail.api.internal.v1.TierEpoch;
import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Comparison of a partition's highest manifest with the listing of its objects (S14). It finds
 * missing and short objects, and those that have lost their manifest. Only {@link PartitionCheck}
 * finds wrong bytes. For one thread. Blocks.
 */
public final class PartitionSurvey {
    private static final int ATTEMPTS = 3;
    private static final int NAMED = 3;

    /**
     * Records that a restore of the partition gives.
     *
     * @param found highest manifest, as it is in the store
     * @param intact the same with the objects that exist. After a loss there may be gaps between
     *     them
     * @param skippedOffsets size of these gaps, and of those that earlier restores have bridged
     * @param older records before them, which only an older manifest has
     */
    public record Result(
            Optional<TierManifest> found,
            TierManifest intact,
            long skippedOffsets,
            Optional<TierLoss> loss,
            Optional<OlderManifestRecords> older) {
        /** Returns whether an offset of this range is in no intact object. */
        public boolean lacksAny(long fromOffset, long endOffset) {
            long next = fromOffset;
            for (TierNode node : intact.getNodesList()) {
                if (node.getExtent().getFirstOffset() <= next) {
                    next = Math.max(next, node.getExtent().getEndOffset());
                }
            }
            return next < endOffset;
        }
    }

    private final PartitionObjects objects;
    private final List<TierId> lineage;

    /** Sizes of the data objects, in the order in which they were written. */
    private final Map<ObjectKey, Long> sizes = new LinkedHashMap<>();

    private final OrphanObjectReader loose;
    private final List<TierNode> nodes = new ArrayList<>();
    private final List<TierEpoch> epochs = new ArrayList<>();
    private final List<String> causes = new ArrayList<>();
    private final List<TierExtent> bridged = new ArrayList<>();

    private PartitionSurvey(PartitionObjects objects, List<TierId> lineage) {
        this.objects = objects;
        this.lineage = lineage;
        this.loose = new OrphanObjectReader(objects, sizes);
    }

    /**
     * Surveys a partition, whose leader may be running.
     *
     * @param lineage tiers of the partition, the latest first
     */
    public static Result run(PartitionObjects objects, List<TierId> lineage) throws StoreException {
        for (int attempt = 1; ; attempt++) {
            Result result = new PartitionSurvey(objects, lineage).survey();
            if (result.loss.isEmpty()
                    || attempt == ATTEMPTS
                    || result.found.equals(objects.highestManifest(lineage))) {
                return result;
            }
        }
    }

    private Result survey() throws StoreException {
        // List first. Then the uploads of a running leader do not look like a lost manifest.
        for (int i = lineage.size() - 1; i >= 0; i--) {
            list(ObjectKey.Kind.DATA.folderIn(lineage.get(i), objects.partition()));
        }
        Optional<TierManifest> found = objects.highestManifest(lineage);
        TierManifest manifest = found.orElse(ManifestFormat.empty(objects.partition()));
        epochs.addAll(manifest.getEpochsList());
        for (TierNode node : manifest.getNodesList()) {
            if (node.getPage()) {
                addPage(node);
            } else if (isPresent(node)) {
                nodes.add(node);
            }
        }
        addUnnamed(manifest);
        Optional<OlderManifestRecords> older = new OlderManifests(objects, sizes, manifest).find();
        if (causes.isEmpty()) {
            return new Result(found, manifest, bridgedIn(manifest), Optional.empty(), older);
        }
        TierManifest intact = intact(manifest);
        long skipped = sizeOf(gaps(intact.getLogStartOffset(), intact.getEnd().getOffset()));
        return new Result(
                found,
                intact,
                skipped + bridgedIn(intact),
                Optional.of(loss(manifest, intact)),
                older);
    }

    private void list(String folder) throws StoreException {
        StoreFolderListing.forEach(
                objects.store(),
                folder,
                listed ->
                        ObjectKey.parse(listed.key())
                                .filter(key -> key.kind() == ObjectKey.Kind.DATA)
                                .ifPresent(key -> sizes.put(key, listed.bytes())));
    }

    /** Trusts the listing, except for the oldest object, which lifecycle rules archive first. */
    private boolean isPresent(TierNode object) throws StoreException {
        long size = object.getIndex().getPosition() + object.getIndex().getBytes();
        try {
            if (nodes.isEmpty() || sizes.getOrDefault(objects.keyOf(object), -1L) != size) {
                var _ = objects.footer(object);
            }
        } catch (StoreException e) {
            note(e);
            return false;
        }
        if (object.getExtent().getBytes() == 0) {
            bridged.add(object.getExtent());
        }
        return true;
    }

    private void addPage(TierNode page) throws StoreException {
        List<TierNode> inside;
        try {
            inside = objects.page(page);
        } catch (StoreException e) {
            note(e);
            ObjectName name = objects.keyOf(page).name();
            nodes.addAll(
                    loose.between(
                            keys(other -> isBefore(other, name)),
                            page.getExtent().getFirstOffset(),
                            page.getExtent().getEndOffset()));
            return;
        }
        List<TierNode> present = new ArrayList<>();
        for (TierNode object : inside) {
            if (isPresent(object)) {
                present.add(object);
            }
        }
        boolean staysPacked = present.size() == inside.size() && !nodes.isEmpty();
        nodes.addAll(staysPacked ? List.of(page) : present);
    }

    /**
     * Adds the objects after a manifest, if they prove that a later one is lost. Those of one
     * upload do not, because data is stored first (S2). But the next upload begins only after a
     * commit.
     */
    private void addUnnamed(TierManifest manifest) throws StoreException {
        Optional<ObjectName> name =
                manifest.hasName() ? Optional.of(ObjectKey.of(manifest).name()) : Optional.empty();
        List<ObjectKey> ofLaterTiers =
                keys(other -> name.isEmpty() || ageOf(other) < ageOf(name.get()));
        if (!ofLaterTiers.isEmpty()) {
            causes.add(
                    0,
                    "the store has records of it, but their manifest is missing, so its true start and end are unknown");
            continueWith(loose.between(ofLaterTiers, 0, Long.MAX_VALUE));
            return;
        }
        List<ObjectKey> later = keys(other -> name.orElseThrow().isBefore(other));
        List<TierNode> next =
                later.size() < 2
                        ? List.of()
                        : loose.between(later, manifest.getEnd().getOffset(), Long.MAX_VALUE);
        if (areOfSeveralUploads(next)) {
            causes.add(0, "its newest manifest is missing, so its true end is unknown");
            continueWith(next);
        }
    }

    private boolean areOfSeveralUploads(List<TierNode> later) throws StoreException {
        for (int i = 0; i < later.size() - 1; i++) {
            if (objects.footer(later.get(i)).getChunksList().stream()
                    .noneMatch(TierChunk::getContinued)) {
                return true;
            }
        }
        return false;
    }

    private void continueWith(List<TierNode> next) throws StoreException {
        if (next.isEmpty()) {
            return;
        }
        // A former cluster may have written other records at these offsets.
        long offset = next.get(0).getExtent().getFirstOffset();
        nodes.removeIf(node -> node.getExtent().getEndOffset() > offset);
        epochs.removeIf(epoch -> epoch.getStartOffset() >= offset);
        for (TierNode object : next) {
            try {
                loose.addEpochs(object, epochs);
                nodes.add(object);
            } catch (StoreException e) {
                note(e);
            }
        }
    }

    private List<ObjectKey> keys(Predicate<ObjectName> which) {
        return sizes.keySet().stream().filter(key -> which.test(key.name())).toList();
    }

    private int ageOf(ObjectName name) {
        return lineage.indexOf(name.tierId());
    }

    private boolean isBefore(ObjectName one, ObjectName other) {
        return ageOf(one) > ageOf(other) || one.isBefore(other);
    }

    private void note(StoreException failure) throws StoreException {
        if (!failure.isOfObject()) {
            throw failure;
        }
        causes.add(failure.getMessage());
    }

    /** Returns a manifest from the first intact object to the last. */
    private TierManifest intact(TierManifest manifest) {
        nodes.removeIf(node -> node.getExtent().getEndOffset() <= manifest.getLogStartOffset());
        TierManifest.Builder intact = manifest.toBuilder().clearNodes().clearEpochs();
        if (nodes.isEmpty()) {
            long offset = manifest.getEnd().getOffset();
            return intact.setLogStartOffset(offset)
                    .setEnd(TierEnd.newBuilder().setOffset(offset).setLastEpoch(-1))
                    .build();
        }
        long end = nodes.get(nodes.size() - 1).getExtent().getEndOffset();
        epochs.removeIf(epoch -> epoch.getStartOffset() >= end);
        int epoch = OrphanObjectReader.last(epochs);
        return intact.addAllNodes(nodes)
                .addAllEpochs(epochs)
                .setLogStartOffset(
                        Math.max(
                                manifest.getLogStartOffset(),
                                nodes.get(0).getExtent().getFirstOffset()))
                .setEnd(
                        TierEnd.newBuilder()
                                .setOffset(end)
                                .setLastEpoch(epoch)
                                .setProofOffset(end)
                                .setProofEpoch(epoch))
                .build();
    }

    private TierLoss loss(TierManifest manifest, TierManifest intact) {
        long end = intact.getEnd().getOffset();
        List<TierExtent> lost =
                gaps(
                        (manifest.hasName() ? manifest : intact).getLogStartOffset(),
                        Math.max(end, manifest.getEnd().getOffset()));
        StringBuilder message = new StringBuilder();
        if (!lost.isEmpty()) {
            message.append("%d offsets are lost: ".formatted(sizeOf(lost)))
                    .append(
                            lost.stream()
                                    .limit(NAMED)
                                    .map(gap ->
                                            gap.getFirstOffset()
                                                    + " to "
                                                    + (gap.getEndOffset() - 1))
                                    .collect(Collectors.joining(", ")))
                    .append(lost.size() > NAMED ? " and others; " : "; ");
        }
        message.append(causes.get(0));
        message.append(
                nodes.isEmpty()
                        ? ". No record is left"
                        : ". The intact records reach from offset %d to %d"
                                .formatted(intact.getLogStartOffset(), end - 1));
        return new TierLoss(sizeOf(lost), message.toString());
    }

    /** Returns the offsets in a range that no intact object has. */
    private List<TierExtent> gaps(long fromOffset, long endOffset) {
        List<TierExtent> gaps = new ArrayList<>();
        for (int i = 0; i <= nodes.size(); i++) {
            long from = i == 0 ? fromOffset : nodes.get(i - 1).getExtent().getEndOffset();
            long end = i == nodes.size() ? endOffset : nodes.get(i).getExtent().getFirstOffset();
            if (from < end) {
                gaps.add(TierExtent.newBuilder().setFirstOffset(from).setEndOffset(end).build());
            }
        }
        return gaps;
    }

    private long bridgedIn(TierManifest manifest) {
        return bridged.stream()
                .mapToLong(gap ->
                        gap.getEndOffset()
                                - Math.max(gap.getFirstOffset(), manifest.getLogStartOffset()))
                .sum();
    }

    private static long sizeOf(List<TierExtent> gaps) {
        return gaps.stream().mapToLong(gap -> gap.getEndOffset() - gap.getFirstOffset()).sum();
    }
}
