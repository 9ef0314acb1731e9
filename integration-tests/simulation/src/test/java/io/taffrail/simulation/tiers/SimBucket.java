// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Object store that all brokers share. Has faults, and reports each change to a listener. */
public final class SimBucket extends ForwardingStore {
    private final SimulatedStore store;
    private final Listener listener;
    private final List<Map.Entry<String, byte[]>> heldPuts = new ArrayList<>();
    private final Set<String> lateKeys = new TreeSet<>();
    private boolean holdsPuts;
    private Predicate<String> isDropped = key -> false;
    private Predicate<String> isUnreadable = key -> false;
    private Predicate<String> losesAnswer = key -> false;
    private Predicate<String> isUndeletable = key -> false;
    private boolean damages;
    private int failures;
    private int damagedDownloads;

    /** Receiver of changes, which may or may not have taken effect. */
    public interface Listener {
        void onPut(String key);

        void onDelete(String key);

        void onLatePuts();
    }

    public SimBucket(SimulatedStore store, Listener listener) {
        super(store);
        this.store = store;
        this.listener = listener;
        store.pageObjects(20);
    }

    /** Returns the present objects, in a store without faults. */
    public SimulatedStore snapshot() {
        return store.snapshot();
    }

    public List<String> keys() {
        return store.keys();
    }

    long requests(SimulatedStore.Request kind) {
        return store.requests(kind);
    }

    /** Sets the keys that can be written but not read, as without {@code kms:Decrypt}. */
    public void refuseReads(Predicate<String> keys) {
        isUnreadable = keys;
    }

    /** Sets the keys whose DELETEs fail without an effect. */
    public void refuseDeletes(Predicate<String> keys) {
        isUndeletable = keys;
    }

    /** Sets the keys whose PUTs take effect and then fail, as when a gateway times out. */
    void loseAnswers(Predicate<String> keys) {
        losesAnswer = keys;
    }

    private static void failIf(boolean fails) throws StoreException {
        if (fails) {
            throw new StoreException(StoreException.Kind.UNAVAILABLE, "the request has failed");
        }
    }

    /** Sets the keys whose PUTs succeed and leave nothing, as if they were deleted at once. */
    public void dropPuts(Predicate<String> keys) {
        isDropped = keys;
    }

    public void down(boolean down) {
        store.down(down);
    }

    public void failShare(double share) {
        store.failShare(share);
    }

    public void damageShare(double share) {
        damages = share > 0;
        store.damageShare(share);
    }

    /** Sets whether PUTs time out, and wait for {@link #finishLatePuts}. */
    void holdPuts(boolean holds) {
        holdsPuts = holds;
    }

    boolean hasHeldPuts() {
        return !heldPuts.isEmpty();
    }

    /** Returns the number of PUTs and downloads that the store has failed. */
    int failures() {
        return failures;
    }

    int damagedDownloads() {
        return damagedDownloads;
    }

    /** Stores the PUTs that have timed out, and returns their number. The store may fail some. */
    int finishLatePuts() {
        Set<String> before = Set.copyOf(keys());
        int count = store.finishLatePuts();
        for (Map.Entry<String, byte[]> held : heldPuts) {
            try {
                store.put(held.getKey(), ObjectContent.of(held.getValue()));
                count++;
            } catch (StoreException e) {
                // It is lost, like any other PUT that fails.
            }
        }
        heldPuts.clear();
        keys().stream().filter(key -> !before.contains(key)).forEach(lateKeys::add);
        listener.onLatePuts();
        return count;
    }

    /** Notes a PUT that has not timed out, but whose sender is late. */
    void noteLate(String key) {
        lateKeys.add(key);
    }

    /** Returns the present objects that late PUTs have stored. */
    List<String> lateKeys() {
        return keys().stream().filter(lateKeys::contains).toList();
    }

    public void heal() {
        down(false);
        failShare(0);
        damageShare(0);
        holdPuts(false);
        finishLatePuts();
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        if (isDropped.test(key)) {
            return;
        }
        if (holdsPuts) {
            heldPuts.add(Map.entry(key, bytesOf(content)));
            throw new StoreException(StoreException.Kind.UNAVAILABLE, "the PUT has timed out");
        }
        try {
            store.put(key, content);
            failIf(losesAnswer.test(key));
        } catch (StoreException e) {
            throw counted(e);
        } finally {
            listener.onPut(key);
        }
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        try {
            ByteBuffer answer = store.get(key, position, bytes);
            failIf(isUnreadable.test(key));
            if (damages && !answer.equals(snapshot().get(key, position, bytes))) {
                damagedDownloads++;
            }
            return answer;
        } catch (StoreException e) {
            throw counted(e);
        }
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        ByteBuffer answer = store.getWhole(key, maxBytes);
        failIf(isUnreadable.test(key));
        if (damages && !answer.equals(snapshot().getWhole(key, maxBytes))) {
            damagedDownloads++;
        }
        return answer;
    }

    private StoreException counted(StoreException failure) {
        failures += failure.isOfObject() ? 0 : 1;
        return failure;
    }

    @Override
    public void delete(String key) throws StoreException {
        failIf(isUndeletable.test(key));
        try {
            store.delete(key);
        } finally {
            listener.onDelete(key);
        }
    }
}
