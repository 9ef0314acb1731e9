// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectKeys;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Object store in memory that fails, damages answers, and finishes puts after they have failed. The
 * same random numbers and calls give the same results. Thread-safe.
 */
public final class SimulatedStore implements ObjectStore {
    /** Kind of request. {@code getWhole} counts as GET, and {@code folders} as LIST. */
    public enum Request {
        PUT,
        GET,
        LIST,
        DELETE
    }

    private final Random random;

    /** Objects by key. The arrays never change, so snapshots share them. */
    private final NavigableMap<String, byte[]> objects = new TreeMap<>();

    private final List<Map.Entry<String, byte[]>> latePuts = new ArrayList<>();
    private final Map<Request, Long> requests = new EnumMap<>(Request.class);
    private boolean down;
    private double failShare;
    private double damageShare;
    private int pageObjects = 1_000;

    public SimulatedStore(Random random) {
        this.random = random;
    }

    /** Sets whether all requests fail, without any effect. */
    public synchronized void down(boolean down) {
        this.down = down;
    }

    /**
     * Sets the share of requests that fail with UNAVAILABLE. A failed delete may have taken effect.
     * A failed put is lost, has taken effect, or waits for {@link #finishLatePuts}.
     */
    public synchronized void failShare(double share) {
        failShare = share;
    }

    /** Sets the share of gets whose answer has one flipped bit. The object stays as it is. */
    public synchronized void damageShare(double share) {
        damageShare = share;
    }

    /** Sets the maximum number of objects that one {@link #list} returns. */
    public synchronized void pageObjects(int count) {
        pageObjects = count;
    }

    /** Stores the failed puts that are still in flight, and returns their number. */
    public synchronized int finishLatePuts() {
        int count = latePuts.size();
        latePuts.forEach(put -> objects.put(put.getKey(), put.getValue()));
        latePuts.clear();
        return count;
    }

    /** Flips the lowest bit of a stored byte. A second call repairs it. */
    public synchronized void flipBit(String key, long position) {
        byte[] damaged = Objects.requireNonNull(objects.get(key), key).clone();
        damaged[Math.toIntExact(position)] ^= 1;
        objects.put(key, damaged);
    }

    /** Returns all keys, in order. */
    public synchronized List<String> keys() {
        return List.copyOf(objects.keySet());
    }

    /** Returns the number of requests of one kind, including those that failed. */
    public synchronized long requests(Request kind) {
        return requests.getOrDefault(kind, 0L);
    }

    /** Returns the number of all requests, including those that failed. */
    public synchronized long requests() {
        return requests.values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Returns an independent store with the present objects, whose requests do not fail. Using it
     * changes neither the counters nor the random numbers of this store.
     */
    public synchronized SimulatedStore snapshot() {
        SimulatedStore copy = new SimulatedStore(new Random(0));
        copy.objects.putAll(objects);
        return copy;
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        ObjectKeys.requireKey(key);
        begin(Request.PUT);
        store(key, read(key, content)); // reads outside the lock, because a disk may hang
    }

    private static byte[] read(String key, ObjectContent content) throws StoreException {
        byte[] bytes;
        try (InputStream source = content.open()) {
            bytes = source.readAllBytes();
        } catch (IOException e) {
            throw new StoreException(
                    Kind.UNAVAILABLE, "cannot read the content for " + key + ": " + e, e);
        }
        if (bytes.length != content.bytes()
                || !Arrays.equals(ObjectContent.newDigest().digest(bytes), content.md5())) {
            throw new StoreException(
                    Kind.DAMAGED, "the content for " + key + " has a wrong length or MD5");
        }
        return bytes;
    }

    private synchronized void store(String key, byte[] bytes) throws StoreException {
        if (!happens(failShare)) {
            objects.put(key, bytes);
            return;
        }
        switch (random.nextInt(3)) {
            case 0 -> objects.put(key, bytes);
            case 1 -> latePuts.add(Map.entry(key, bytes));
            default -> {}
        }
        throw timeout();
    }

    @Override
    public synchronized ByteBuffer get(String key, long position, int bytes) throws StoreException {
        Objects.checkFromIndexSize(position, bytes, Long.MAX_VALUE);
        byte[] object = find(key);
        if (object.length < position + bytes) {
            throw new StoreException(Kind.DAMAGED, key + " has only " + object.length + " bytes");
        }
        return answer(Arrays.copyOfRange(object, (int) position, (int) position + bytes));
    }

    @Override
    public synchronized ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        byte[] object = find(key);
        if (object.length > maxBytes) {
            throw new StoreException(Kind.DAMAGED, key + " has more than " + maxBytes + " bytes");
        }
        return answer(object.clone());
    }

    private byte[] find(String key) throws StoreException {
        ObjectKeys.requireKey(key);
        beginRead(Request.GET);
        byte[] object = objects.get(key);
        if (object == null) {
            throw new StoreException(Kind.MISSING, key + " does not exist in " + location());
        }
        return object;
    }

    private ByteBuffer answer(byte[] copy) {
        if (copy.length > 0 && happens(damageShare)) {
            copy[random.nextInt(copy.length)] ^= (byte) (1 << random.nextInt(8));
        }
        return ByteBuffer.wrap(copy);
    }

    @Override
    public synchronized List<Listed> list(String folder, String afterKey) throws StoreException {
        return keysIn(folder)
                .filter(key -> key.compareTo(afterKey) > 0)
                .limit(pageObjects)
                .map(key -> new Listed(key, objects.get(key).length))
                .toList();
    }

    @Override
    public synchronized List<String> folders(String folder) throws StoreException {
        return keysIn(folder)
                .map(key -> key.substring(folder.length()))
                .filter(rest -> rest.contains("/"))
                .map(rest -> rest.substring(0, rest.indexOf('/')))
                .distinct()
                .sorted()
                .toList();
    }

    private Stream<String> keysIn(String folder) throws StoreException {
        ObjectKeys.requireFolder(folder);
        beginRead(Request.LIST);
        return objects.tailMap(folder).keySet().stream().takeWhile(key -> key.startsWith(folder));
    }

    @Override
    public synchronized void delete(String key) throws StoreException {
        ObjectKeys.requireKey(key);
        begin(Request.DELETE);
        boolean fails = happens(failShare);
        if (!fails || random.nextBoolean()) {
            objects.remove(key);
        }
        if (fails) {
            throw timeout();
        }
    }

    private synchronized void begin(Request kind) throws StoreException {
        requests.merge(kind, 1L, Long::sum);
        if (down) {
            throw new StoreException(Kind.UNAVAILABLE, location() + " is down");
        }
    }

    private void beginRead(Request kind) throws StoreException {
        begin(kind);
        if (happens(failShare)) {
            throw timeout();
        }
    }

    private boolean happens(double share) {
        return share > 0 && random.nextDouble() < share;
    }

    private StoreException timeout() {
        return new StoreException(Kind.UNAVAILABLE, location() + " did not answer in time");
    }

    @Override
    public String location() {
        return "s3://simulated";
    }

    /** Does nothing, because simulated brokers share this store and restart. */
    @Override
    public void close() {}
}
