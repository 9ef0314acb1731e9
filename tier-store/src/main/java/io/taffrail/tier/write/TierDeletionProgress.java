// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.tier.format.ObjectKey;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Records how far the deletion of a tier has come, so that objects which someone has put back can
 * be told from late uploads (S7). This works because the names of objects only rise (S2). If the
 * deletion has removed 3-17, then 3-18 is an upload that was in progress, but 3-17 and 2-40 come
 * from a backup. Pure.
 *
 * @param highest highest deleted key in each folder
 */
record TierDeletionProgress(TierDeletion.State state, SortedMap<String, String> highest) {
    private static final String HEADER = "taffrail-deleted 1";

    static TierDeletionProgress of(TierDeletion.State state) {
        return new TierDeletionProgress(state, new TreeMap<>());
    }

    TierDeletionProgress in(TierDeletion.State next) {
        return new TierDeletionProgress(next, highest);
    }

    /** Returns the record after the deletion of keys, which are in ascending order. */
    TierDeletionProgress after(List<String> keys) {
        SortedMap<String, String> next = new TreeMap<>(highest);
        keys.forEach(key ->
                ObjectKey.parse(key)
                        .ifPresent(parsed -> next.put(folderOf(parsed.kind(), parsed), key)));
        return new TierDeletionProgress(state, next);
    }

    boolean isPutBack(String listed) {
        Optional<ObjectKey> parsed = ObjectKey.parse(listed);
        if (state == TierDeletion.State.DELETING) {
            return parsed.isPresent() && hasPassed(parsed.get().kind(), parsed.get());
        }
        if (parsed.isEmpty()) {
            return true; // no leader writes it
        }
        ObjectKey key = parsed.get();
        if (highest.isEmpty()) {
            // Stored data: format 4 emptied tiers without a record.
            return key.kind() == ObjectKey.Kind.DATA;
        }
        // No leader writes to a tier that was taken over, which has data but no manifests.
        boolean hadOnlyData =
                highest.containsKey(folderOf(ObjectKey.Kind.DATA, key))
                        && !highest.containsKey(folderOf(ObjectKey.Kind.MANIFEST, key));
        return hadOnlyData
                || hasPassed(ObjectKey.Kind.MANIFEST, key)
                || hasPassed(ObjectKey.Kind.DATA, key);
    }

    private boolean hasPassed(ObjectKey.Kind kind, ObjectKey key) {
        return Optional.ofNullable(highest.get(folderOf(kind, key)))
                .flatMap(ObjectKey::parse)
                .filter(deleted -> !deleted.name().isBefore(key.name()))
                .isPresent();
    }

    private static String folderOf(ObjectKey.Kind kind, ObjectKey key) {
        return kind.folderIn(key.name().tierId(), key.partition());
    }

    byte[] encode() {
        StringBuilder text = new StringBuilder(HEADER + "\n" + state.name() + "\n");
        highest.values().forEach(key -> text.append(key).append('\n'));
        int crc32c = Checksum.of(UTF_8.encode(text.toString()));
        return (text + Integer.toHexString(crc32c) + "\n").getBytes(UTF_8);
    }

    /** Returns empty unless {@link #encode} gives exactly these bytes. */
    static Optional<TierDeletionProgress> decode(ByteBuffer bytes) {
        List<String> lines = UTF_8.decode(bytes.duplicate()).toString().lines().toList();
        return Stream.of(TierDeletion.State.values())
                .filter(state -> lines.contains(state.name()))
                .map(state -> of(state).after(lines))
                .filter(found -> ByteBuffer.wrap(found.encode()).equals(bytes))
                .findFirst();
    }
}
