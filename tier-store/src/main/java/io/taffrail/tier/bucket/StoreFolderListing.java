// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.util.List;

/**
 * Visits all objects in a folder of the object store, page after page, in the order of their keys.
 * Blocks.
 */
public final class StoreFolderListing {
    private StoreFolderListing() {}

    /** Receiver of objects, in the order of their keys. */
    public interface Visitor {
        void visit(ObjectStore.Listed object) throws StoreException;
    }

    public static void forEach(ObjectStore store, String folder, Visitor visitor)
            throws StoreException {
        List<ObjectStore.Listed> page = store.list(folder, "");
        while (!page.isEmpty()) {
            for (ObjectStore.Listed listed : page) {
                visitor.visit(listed);
            }
            page = store.list(folder, page.get(page.size() - 1).key());
        }
    }
}
