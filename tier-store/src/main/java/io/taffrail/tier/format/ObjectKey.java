// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.format;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds and parses the key (path) under which a tiered partition's manifest, index page or data
 * object lies in the object store. {@link #toString} returns that key.
 */
public record ObjectKey(Kind kind, int partition, ObjectName name) {
    private static final Pattern KEY =
            Pattern.compile(
                    "([0-9a-f-]{36})/[a-z]+/([0-9]{1,9})/([0-9]{10})-([0-9]{12})\\.(manifest|page|data)");

    /** Kinds of objects. */
    public enum Kind {
        MANIFEST("manifests"),
        PAGE("data"),
        DATA("data");

        private final String folder;

        Kind(String folder) {
            this.folder = folder;
        }

        /** Returns the folder that has a folder for each partition. */
        public String folderIn(TierId tierId) {
            return tierId + "/" + folder + "/";
        }

        public String folderIn(TierId tierId, int partition) {
            return folderIn(tierId) + partition + "/";
        }
    }

    public static ObjectKey of(int partition, TierNode node) {
        return new ObjectKey(
                node.getPage() ? Kind.PAGE : Kind.DATA,
                partition,
                TierTranslator.toModel(node.getName()));
    }

    public static ObjectKey of(TierManifest manifest) {
        return new ObjectKey(
                Kind.MANIFEST, manifest.getPartition(), TierTranslator.toModel(manifest.getName()));
    }

    /** Returns the object with this key, or empty if Taffrail writes no such key. */
    public static Optional<ObjectKey> parse(String key) {
        Matcher parts = KEY.matcher(key);
        if (!parts.matches() || Long.parseLong(parts.group(3)) > Integer.MAX_VALUE) {
            return Optional.empty();
        }
        return TierId.parse(parts.group(1))
                .map(tierId ->
                        new ObjectName(
                                tierId,
                                Integer.parseInt(parts.group(3)),
                                Long.parseLong(parts.group(4))))
                .map(name ->
                        new ObjectKey(
                                Kind.valueOf(parts.group(5).toUpperCase(Locale.ROOT)),
                                Integer.parseInt(parts.group(2)),
                                name))
                .filter(found -> found.toString().equals(key));
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%s%010d-%012d.%s",
                kind.folderIn(name.tierId(), partition),
                name.leaderEpoch(),
                name.counter(),
                kind.name().toLowerCase(Locale.ROOT));
    }
}
