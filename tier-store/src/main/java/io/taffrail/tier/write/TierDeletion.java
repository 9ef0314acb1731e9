// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.model.tier.TierId;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.RetryingStore;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Deletes, step by step, a folder in the object store that its topic no longer uses (a retired
 * tier). It stops for good when somebody puts objects back (S7). Its {@code TierDeletionProgress}
 * is in the object store, so that any broker can continue. For one thread at a time. Blocks.
 */
public final class TierDeletion {
    /** States of a deletion. Their names are stored. */
    public enum State {
        /** Objects are left that will be deleted. */
        DELETING,
        /** The tier was found empty. Only late uploads are deleted from now on. */
        EMPTIED,
        /** Objects were put back, so nothing more is deleted. */
        KEPT
    }

    private final ObjectStore store;
    private final TierId tierId;
    private final String folder;
    private final String key;

    /**
     * Progress that the store has refused. A full store must not stop the deletion that frees it.
     */
    private Optional<TierDeletionProgress> unsaved = Optional.empty();

    private Optional<String> saveFailure = Optional.empty();
    private boolean hasBegun;

    /**
     * Prepares a deletion, or its continuation.
     *
     * @param retiredMs time of the retirement, because an undeleted tier can be retired again
     */
    public TierDeletion(ObjectStore store, TierId tierId, long retiredMs) {
        this.store = store;
        this.tierId = tierId;
        this.folder = "deleted/" + tierId + "/";
        this.key = folder + retiredMs;
    }

    /**
     * Notes that objects may have been deleted before, so that a missing record shows a rollback.
     */
    public void assumeBegun() {
        hasBegun = true;
    }

    /** Returns whether the store has the record, as far as the last step knows. */
    public boolean isRecorded() {
        return hasBegun && unsaved.isEmpty();
    }

    /** Returns the state without changing anything, or empty if the deletion has not begun. */
    public Optional<State> look() throws StoreException {
        Optional<TierDeletionProgress> progress = load();
        if (progress.isEmpty() && hasBegun) {
            return Optional.of(State.KEPT);
        }
        if (progress.isEmpty() || progress.get().state() != State.EMPTIED) {
            return progress.map(TierDeletionProgress::state);
        }
        return Optional.of(stateOf(progress.get(), manifests(), list(tierId + "/")));
    }

    /**
     * Deletes some objects. Manifests go first, so that no restore finds a topic without its
     * records.
     */
    public State step() throws StoreException {
        unsaved.ifPresent(this::save);
        Optional<TierDeletionProgress> known = unsaved.isPresent() ? unsaved : load();
        if (known.isEmpty()) {
            return begin();
        }
        hasBegun = true;
        TierDeletionProgress progress = known.get();
        List<String> manifests = manifests();
        List<String> all = list(tierId + "/");
        State state = stateOf(progress, manifests, all);
        if (state == State.DELETING) {
            delete(progress, manifests.isEmpty() ? all : manifests);
        } else if (state != progress.state()) {
            save(progress.in(state));
        }
        return state;
    }

    /**
     * Stores the first record, and deletes nothing yet. So a take-over sees the record, or the
     * caller sees its marker before the next step. A record that has vanished shows that the whole
     * store was rolled back.
     */
    private State begin() throws StoreException {
        State state = hasBegun ? State.KEPT : State.DELETING;
        if (list(tierId + "/").isEmpty()) {
            state = State.EMPTIED;
        }
        hasBegun = true;
        save(TierDeletionProgress.of(state));
        return state;
    }

    private State stateOf(TierDeletionProgress progress, List<String> manifests, List<String> all)
            throws StoreException {
        if (all.isEmpty()) {
            return State.EMPTIED;
        }
        return progress.state() == State.KEPT
                        || Stream.concat(manifests.stream(), all.stream())
                                .anyMatch(progress::isPutBack)
                        || (progress.state() == State.EMPTIED
                                && progress.highest().isEmpty()
                                && nameRecords(manifests))
                ? State.KEPT
                : State.DELETING;
    }

    /**
     * Tells a late first manifest from those that were put back. Stored data: format 4 emptied
     * tiers without a record.
     */
    private boolean nameRecords(List<String> manifests) throws StoreException {
        for (ObjectKey manifest :
                manifests.stream().flatMap(each -> ObjectKey.parse(each).stream()).toList()) {
            if (new PartitionObjects(store, manifest.partition())
                    .intactManifest(manifest.name())
                    .map(found -> found.getNodesCount() > 0)
                    .orElse(true)) {
                return true;
            }
        }
        return false;
    }

    private void delete(TierDeletionProgress progress, List<String> keys) throws StoreException {
        int deleted = 0;
        try {
            for (; deleted < keys.size(); deleted++) {
                store.delete(keys.get(deleted));
            }
        } finally {
            if (deleted > 0 && progress.state() == State.DELETING) {
                save(progress.after(keys.subList(0, deleted)));
            }
        }
    }

    /** Returns why the store lacks the latest record, or empty if it has it. */
    public Optional<String> saveFailure() {
        return saveFailure;
    }

    /** Deletes the record, because the cluster forgets the empty tier. */
    public void end() throws StoreException {
        unsaved = Optional.empty();
        store.delete(key);
    }

    private List<String> manifests() throws StoreException {
        return list(ObjectKey.Kind.MANIFEST.folderIn(tierId));
    }

    private List<String> list(String prefix) throws StoreException {
        return store.list(prefix, "").stream().map(ObjectStore.Listed::key).toList();
    }

    private Optional<TierDeletionProgress> load() throws StoreException {
        if (!list(folder).contains(key)) {
            return Optional.empty();
        }
        ByteBuffer bytes = store.getWhole(key, ManifestFormat.MAX_BYTES);
        Optional<TierDeletionProgress> progress = TierDeletionProgress.decode(bytes);
        if (progress.isEmpty() && !bytes.equals(store.getWhole(key, ManifestFormat.MAX_BYTES))) {
            throw new StoreException(
                    StoreException.Kind.UNAVAILABLE,
                    "the object %s in %s arrived damaged".formatted(key, store.location()));
        }
        return Optional.of(progress.orElse(TierDeletionProgress.of(State.KEPT))); // in doubt, keep
    }

    private void save(TierDeletionProgress progress) {
        try {
            RetryingStore.withoutPauses(store).put(key, ObjectContent.of(progress.encode()));
            saveFailure = Optional.empty();
            unsaved = Optional.empty();
        } catch (StoreException e) {
            unsaved = Optional.of(progress);
            saveFailure = Optional.of(e.getMessage());
        }
    }
}
