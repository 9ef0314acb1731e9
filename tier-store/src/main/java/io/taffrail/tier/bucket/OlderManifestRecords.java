// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.tier.format.ObjectKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes records that are still in the object store although a restore would skip them: they lie
 * below the log start offset of the partition's highest manifest, and only an older manifest names
 * them (S14). A backup of the store that only adds files has such records after each trim or
 * expiry. Pure.
 *
 * @param manifest the older manifest
 * @param endOffset exclusive end. Objects between the first and the last may be missing
 * @param highest the manifest that a restore takes
 */
public record OlderManifestRecords(
        ObjectKey manifest, long fromOffset, long endOffset, Highest highest) {
    /** Time after a manifest in which a running leader deletes what it has replaced (S6). */
    private static final long DELETED_WITHIN_MS = Duration.ofMinutes(1).toMillis();

    /** Maximum number of partitions that warnings name. */
    private static final int NAMED = 10;

    /** Manifest without its nodes, which would take too much memory for a large topic. */
    public record Highest(
            ObjectKey key, long logStartOffset, long clearedOffset, long writeTimeMs) {
        static Highest of(TierManifest manifest) {
            return new Highest(
                    ObjectKey.of(manifest),
                    manifest.getLogStartOffset(),
                    manifest.getClearedOffset(),
                    manifest.getWriteTimeMs());
        }
    }

    /** Returns whether a running leader may be deleting these records in the normal course. */
    public boolean mayBeExpiring(long nowMs) {
        return fromOffset >= highest.clearedOffset
                && nowMs - highest.writeTimeMs < DELETED_WITHIN_MS;
    }

    /** Returns lines that name the records of a topic's partitions, and how to restore them. */
    public static List<String> warnings(String topic, List<OlderManifestRecords> partitions) {
        if (partitions.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        partitions.stream().limit(NAMED).forEach(each -> lines.add(each.warning(topic)));
        if (partitions.size() > NAMED) {
            lines.add(
                    "topic %s has older manifests in %d more partitions: 'taffrail tier list -o json' names them all"
                            .formatted(topic, partitions.size() - NAMED));
        }
        boolean isInFormerTier = partitions.stream().anyMatch(OlderManifestRecords::isInFormerTier);
        lines.add(
                "if a trim or a wrong retention has deleted these records of '%s' by mistake, copy the store, and delete from the copy the later files in the folder of each of these manifests%s."
                                .formatted(
                                        topic,
                                        isInFormerTier
                                                ? ", the tiers that continue its tier, and the folder taken-over of its tier"
                                                : "")
                        + " Then restore the copy in a second cluster, with --accept-loss if it reports that the newest manifest is missing. The copy may lack the latest records");
        return lines;
    }

    private boolean isInFormerTier() {
        return !manifest.name().tierId().equals(highest.key.name().tierId());
    }

    private String warning(String topic) {
        return "topic %s, partition %d: a restore begins at offset %d, but the store also has the offsets %d to %d, in the older manifest %s"
                .formatted(
                        topic,
                        manifest.partition(),
                        highest.logStartOffset,
                        fromOffset,
                        endOffset - 1,
                        manifest);
    }
}
