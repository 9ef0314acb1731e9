// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Stores that make correct brokers act like ones with a bug. */
final class WrongStores {
    /** Polynomial of CRC-32C. Adding it to any five bytes leaves their checksum as it is. */
    private static final byte[] UNSEEN_DAMAGE = {(byte) 0xF1, 0x76, (byte) 0xEC, 0x05, 0x01};

    private WrongStores() {}

    private static Optional<ObjectKey> parse(String key, ObjectKey.Kind kind) {
        return ObjectKey.parse(key).filter(found -> found.kind() == kind);
    }

    /** Returns a store that keeps a data object in memory until its manifest is stored. */
    static ObjectStore storingDataLast(ObjectStore store) {
        Map<String, byte[]> held = new TreeMap<>();
        return new ForwardingStore(store) {
            @Override
            public void put(String key, ObjectContent content) throws StoreException {
                if (parse(key, ObjectKey.Kind.DATA).isPresent()) {
                    held.put(key, bytesOf(content));
                    return;
                }
                super.put(key, content);
                for (String data : List.copyOf(held.keySet())) {
                    super.put(data, ObjectContent.of(held.remove(data)));
                }
            }

            @Override
            public ByteBuffer get(String key, long position, int bytes) throws StoreException {
                return held.containsKey(key)
                        ? ByteBuffer.wrap(held.get(key), (int) position, bytes).slice()
                        : super.get(key, position, bytes);
            }
        };
    }

    /** Returns a store in which a PUT also replaces the objects that differ only in their epoch. */
    static ObjectStore ignoringEpochs(SimBucket bucket) {
        return new ForwardingStore(bucket) {
            @Override
            public void put(String key, ObjectContent content) throws StoreException {
                super.put(key, content);
                for (String other : bucket.keys()) {
                    if (!other.equals(key) && withoutEpoch(other).equals(withoutEpoch(key))) {
                        super.put(other, content);
                    }
                }
            }
        };
    }

    private static String withoutEpoch(String key) {
        return key.replaceFirst("/[0-9]{10}-", "/");
    }

    /**
     * Returns a store that deletes a broker's records once that broker has stored their manifest.
     */
    static ObjectStore deletingUploaded(ObjectStore store, SimCluster cluster, SimBroker broker) {
        return new ForwardingStore(store) {
            @Override
            public void put(String key, ObjectContent content) throws StoreException {
                super.put(key, content);
                Optional<PartitionLog> log =
                        parse(key, ObjectKey.Kind.MANIFEST)
                                .flatMap(SimTiers.of(cluster)::partitionOf)
                                .flatMap(broker::log);
                try {
                    if (log.isPresent()) {
                        long end =
                                ManifestFormat.decode(ByteBuffer.wrap(bytesOf(content)))
                                        .orElseThrow()
                                        .getEnd()
                                        .getOffset();
                        log.get().advanceLogStart(Math.min(end, log.get().highWatermark()));
                    }
                } catch (IOException e) {
                    throw new StoreException(
                            StoreException.Kind.UNAVAILABLE, "the log has failed", e);
                }
            }
        };
    }

    /**
     * Returns a store whose listings delete all objects above the last manifest that this process
     * has read.
     */
    static ObjectStore sweepingAbove(ObjectStore store) {
        List<ObjectKey> read = new ArrayList<>();
        return new ForwardingStore(store) {
            @Override
            public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
                ByteBuffer bytes = super.getWhole(key, maxBytes);
                parse(key, ObjectKey.Kind.MANIFEST).ifPresent(read::add);
                return bytes;
            }

            @Override
            public List<Listed> list(String folder, String afterKey) throws StoreException {
                List<Listed> page = super.list(folder, afterKey);
                for (Listed listed : page) {
                    if (ObjectKey.parse(listed.key())
                            .filter(key -> isAboveAll(key, read))
                            .isPresent()) {
                        delete(listed.key());
                    }
                }
                return page;
            }
        };
    }

    private static boolean isAboveAll(ObjectKey key, List<ObjectKey> manifests) {
        List<ObjectName> own =
                manifests.stream()
                        .filter(each ->
                                each.partition() == key.partition()
                                        && each.name().tierId().equals(key.name().tierId()))
                        .map(ObjectKey::name)
                        .toList();
        return !own.isEmpty() && own.stream().allMatch(name -> name.isBefore(key.name()));
    }

    /** Returns a store that lists nothing in a tier that was once listed as empty. */
    static ObjectStore forgettingEmptyTiers(ObjectStore store) {
        Set<String> forgotten = new HashSet<>();
        return new ForwardingStore(store) {
            @Override
            public List<Listed> list(String folder, String afterKey) throws StoreException {
                String tier = folder.substring(0, folder.indexOf('/') + 1);
                List<Listed> page =
                        forgotten.contains(tier) ? List.of() : super.list(folder, afterKey);
                if (page.isEmpty()
                        && afterKey.isEmpty()
                        && folder.equals(tier)
                        && !tier.equals("stores/")) {
                    forgotten.add(tier);
                }
                return page;
            }
        };
    }

    /** Returns a store whose damaged downloads of chunks match their checksums. */
    static ObjectStore hidingDamage(SimBucket bucket) {
        return new ForwardingStore(bucket) {
            @Override
            public ByteBuffer get(String key, long position, int bytes) throws StoreException {
                ByteBuffer answer = super.get(key, position, bytes);
                ByteBuffer stored = bucket.snapshot().get(key, position, bytes);
                if (position > 0
                        || parse(key, ObjectKey.Kind.DATA).isEmpty()
                        || answer.equals(stored)) {
                    return answer;
                }
                for (int i = 0, at = bytes - UNSEEN_DAMAGE.length; at < bytes; i++, at++) {
                    stored.put(at, (byte) (stored.get(at) ^ UNSEEN_DAMAGE[i]));
                }
                return stored;
            }
        };
    }
}
