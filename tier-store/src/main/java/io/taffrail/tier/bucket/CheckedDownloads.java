// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreException.Kind;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Downloads bytes from the object store, and downloads them again if they do not match their
 * checksum (S11). One mismatch may be a damaged transfer, so an object counts as damaged only if
 * the same wrong bytes arrive twice. Blocks.
 */
public final class CheckedDownloads {
    private static final int ATTEMPTS = 3;

    /** One request for the bytes. */
    public interface Download {
        ByteBuffer get() throws StoreException;
    }

    private CheckedDownloads() {}

    /**
     * Downloads again after a mismatch. The object is damaged only if the same bytes come twice.
     *
     * @param name returns the object's name for messages
     */
    public static ByteBuffer checked(
            Supplier<String> name, Download download, Predicate<ByteBuffer> isIntact)
            throws StoreException {
        Set<Integer> wrong = new HashSet<>();
        while (wrong.size() < ATTEMPTS) {
            ByteBuffer bytes = download.get();
            if (isIntact.test(bytes)) {
                return bytes;
            }
            if (!wrong.add(Checksum.of(bytes))) {
                throw new StoreException(Kind.DAMAGED, name.get() + " does not match its checksum");
            }
        }
        throw new StoreException(
                Kind.UNAVAILABLE,
                name.get()
                        + " arrived with other damage each time: check the network and the store");
    }
}
