// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.take;

import io.taffrail.api.internal.v1.BackupObjectName;
import io.taffrail.tier.store.ObjectContent;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Collects the bytes of one backup object until it is uploaded to the object store. It consists of
 * small arrays, so that a small heap need not find room for a large one. One thread fills it, and
 * passes it on when it is sealed.
 */
final class BackupObjectBuffer {
    private final BackupObjectName name;
    private final MessageDigest digest = ObjectContent.newDigest();
    private List<byte[]> chunks = new ArrayList<>();
    private int bytes;
    private volatile boolean isStored;

    BackupObjectBuffer(BackupObjectName name) {
        this.name = name;
    }

    BackupObjectName name() {
        return name;
    }

    int bytes() {
        return bytes;
    }

    void add(byte[] chunk) {
        chunks.add(chunk);
        digest.update(chunk);
        bytes += chunk.length;
    }

    /** Returns the bytes, which this object then no longer holds. */
    ObjectContent seal() {
        ObjectContent content = new Sealed(chunks, bytes, digest.digest());
        chunks = List.of();
        return content;
    }

    void onStored() {
        isStored = true;
    }

    boolean isStored() {
        return isStored;
    }

    private static final class Sealed implements ObjectContent {
        private final List<byte[]> chunks;
        private final long bytes;
        private final byte[] md5;

        Sealed(List<byte[]> chunks, long bytes, byte[] md5) {
            this.chunks = chunks;
            this.bytes = bytes;
            this.md5 = md5;
        }

        @Override
        public long bytes() {
            return bytes;
        }

        @Override
        public byte[] md5() {
            return md5.clone();
        }

        @Override
        public InputStream open() {
            return new SequenceInputStream(
                    Collections.enumeration(
                            chunks.stream().map(ByteArrayInputStream::new).toList()));
        }
    }
}
