// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps the newest metadata image and the latest deltas that led to it, for the metadata feed. The
 * number of deltas and the number of their changes are limited, so a broker that is too far behind
 * gets the image. Written by the thread that applies entries, and read by the feed's thread.
 */
final class MetadataDeltaRing {
    private final int maxDeltas;
    private final int maxChanges;
    private final NavigableMap<Long, Delta> deltas = new TreeMap<>(); // by index
    private int changes;
    private MetadataImage head;
    private MetadataVersion floor;

    /** Changes of one entry. */
    record Delta(MetadataVersion version, List<MetadataChange> changes) {}

    /** Next data for a follower. */
    sealed interface Next {
        /** An image, because the deltas that the follower lacks are no longer stored. */
        record Image(MetadataImage image) implements Next {}

        /** The next delta. */
        record Change(Delta delta) implements Next {}

        /** A newer version without changes. */
        record Version(MetadataVersion version) implements Next {}

        /** No data, because the follower is up to date. */
        record Nothing() implements Next {}
    }

    MetadataDeltaRing(int maxDeltas, int maxChanges) {
        this.maxDeltas = maxDeltas;
        this.maxChanges = maxChanges;
        reset(MetadataImage.EMPTY);
    }

    /** Starts again with an image. The changes before it are not known. */
    synchronized void reset(MetadataImage image) {
        deltas.clear();
        changes = 0;
        head = image;
        floor = image.version();
    }

    synchronized void add(List<MetadataChange> made, MetadataImage after) {
        head = after;
        if (made.isEmpty()) {
            return;
        }
        deltas.put(after.version().index(), new Delta(after.version(), made));
        changes += made.size();
        while (deltas.size() > maxDeltas || changes > maxChanges) {
            Delta oldest = deltas.pollFirstEntry().getValue();
            changes -= oldest.changes().size();
            floor = oldest.version();
        }
    }

    synchronized MetadataImage head() {
        return head;
    }

    /**
     * Returns the data that follows {@code version}. A follower without a version gets an image.
     */
    synchronized Next after(Optional<MetadataVersion> version) {
        if (version.isEmpty() || floor.compareTo(version.get()) > 0) {
            return new Next.Image(head);
        }
        MetadataVersion from = version.get();
        var next = deltas.higherEntry(from.index());
        if (next != null) {
            return new Next.Change(next.getValue());
        }
        return head.version().compareTo(from) > 0
                ? new Next.Version(head.version())
                : new Next.Nothing();
    }
}
