// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;

/**
 * PUT of one object and the read after it (S12), which a caller repeats until both have succeeded.
 * A repetition looks for the object first, because a bucket with versions keeps every copy that it
 * gets. For one thread at a time. Blocks.
 */
final class ResumablePut {
    /** Request that compares the stored object with its checksum. */
    interface ReadBack {
        void run() throws StoreException;
    }

    private static final int FIRST_REPLACEMENT = 8;

    /** Failed reads in about an hour. */
    private static final int LONGEST_INTERVAL = 512;

    private final ObjectStore store;
    private final ObjectKey key;
    private final ObjectContent content;
    private final ReadBack readBack;
    private boolean mayBeDurable;
    private boolean isChecked;
    private int failedReads;

    /**
     * @param content always the same bytes, so that a late PUT does no harm (S2)
     */
    ResumablePut(ObjectStore store, ObjectKey key, ObjectContent content, ReadBack readBack) {
        this.store = store;
        this.key = key;
        this.content = content;
        this.readBack = readBack;
    }

    void run() throws StoreException {
        // A directory may have been unmounted during the last attempt, so it is asked again.
        if (isChecked && store.isBucket()) {
            return;
        }
        if (!mayBeDurable || needsReplacement()) {
            // A bucket shows only durable objects. A directory also shows one whose fsync has
            // failed.
            mayBeDurable = store.isBucket();
            store.put(key.toString(), content);
            mayBeDurable = true;
            readBack.run();
        }
        isChecked = true;
    }

    private boolean needsReplacement() throws StoreException {
        try {
            readBack.run();
            return false;
        } catch (StoreException e) {
            if (e.kind() == StoreException.Kind.MISSING || replacesAfter(++failedReads)) {
                return true;
            }
            throw e;
        }
    }

    /**
     * Returns true after 8, 16, 32 ... failed reads. The stored copy may never become readable, as
     * when the operator takes a wrong KMS key off the bucket.
     */
    private static boolean replacesAfter(int failedReads) {
        return failedReads >= FIRST_REPLACEMENT
                && (Integer.bitCount(failedReads) == 1 || failedReads % LONGEST_INTERVAL == 0);
    }
}
