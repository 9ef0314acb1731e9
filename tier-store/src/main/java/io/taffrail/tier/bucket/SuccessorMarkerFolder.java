// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.model.tier.TierId;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Records in the object store who has taken over a tier or a cluster's backups. It is a folder with
 * one marker object for each successor, so that two who claim at the same time notice each other
 * without a conditional PUT. All methods block.
 */
public record SuccessorMarkerFolder(ObjectStore store, String folder) {
    /** Returns the successors. There is more than one after a failure. */
    public List<UUID> successors() throws StoreException {
        return store.list(folder, "").stream()
                .flatMap(object -> TierId.parse(object.key().substring(folder.length())).stream())
                .map(TierId::value)
                .toList();
    }

    /** Returns a successor other than this one. */
    public Optional<UUID> rivalOf(UUID successor) throws StoreException {
        return successors().stream().filter(id -> !id.equals(successor)).findFirst();
    }

    /**
     * Tries to become the only successor. It needs no conditional PUT: of two that claim at once,
     * at least one sees the other's marker after its own PUT, and withdraws.
     *
     * @return the rival, or empty if the claim holds
     */
    public Optional<UUID> claim(UUID successor) throws StoreException {
        Optional<UUID> rival = rivalOf(successor);
        if (rival.isPresent()) {
            return rival;
        }
        create(successor);
        rival = rivalOf(successor);
        if (rival.isPresent()) {
            delete(successor);
        }
        return rival;
    }

    public void create(UUID successor) throws StoreException {
        store.put(folder + successor, ObjectContent.of("taffrail-taken-over 1\n".getBytes(UTF_8)));
    }

    public void delete(UUID successor) throws StoreException {
        store.delete(folder + successor);
    }
}
