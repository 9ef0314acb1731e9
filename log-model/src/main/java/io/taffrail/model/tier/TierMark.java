// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import java.util.Optional;
import java.util.UUID;

/**
 * Records, in the directory of a log, to which object store and tier the log belongs. A restore
 * tells old logs from new ones by it (S14), and a recovery finds tiers that the surviving
 * controller has missed (S16).
 *
 * @param metadataIndex version of the metadata from which the mark was taken
 */
public record TierMark(
        UUID storeId, TierId tierId, Optional<TierId> restoredAs, long metadataIndex) {
    private static final String NOT_RESTORED = "-";

    /** Reads what {@link #toString} wrote. Returns empty for any other text. */
    public static Optional<TierMark> parse(String text) {
        String[] words = text.split(" ", -1);
        if (words.length != 4 || !words[3].matches("[0-9]{1,18}")) {
            return Optional.empty();
        }
        Optional<TierId> store = TierId.parse(words[0]);
        Optional<TierId> tier = TierId.parse(words[1]);
        Optional<TierId> restored = TierId.parse(words[2]);
        return store.isPresent()
                        && tier.isPresent()
                        && (restored.isPresent() || words[2].equals(NOT_RESTORED))
                ? Optional.of(
                        new TierMark(
                                store.get().value(),
                                tier.get(),
                                restored,
                                Long.parseLong(words[3])))
                : Optional.empty();
    }

    @Override
    public String toString() {
        return storeId
                + " "
                + tierId
                + " "
                + restoredAs.map(TierId::toString).orElse(NOT_RESTORED)
                + " "
                + metadataIndex;
    }
}
