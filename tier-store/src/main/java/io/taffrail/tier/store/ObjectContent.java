// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Supplies the bytes of an object that is to be uploaded, with their length and digest. The store
 * refuses bytes that do not match the digest (S12).
 */
public interface ObjectContent {
    long bytes();

    /** Returns the MD5 of the bytes, which is the only digest that all stores like S3 check. */
    byte[] md5();

    /** Returns a new stream of all bytes. The caller must close it. */
    InputStream open() throws IOException;

    static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime has no MD5", e);
        }
    }

    static ObjectContent of(byte[] bytes) {
        return new ObjectContent() {
            @Override
            public long bytes() {
                return bytes.length;
            }

            @Override
            public byte[] md5() {
                return newDigest().digest(bytes);
            }

            @Override
            public InputStream open() {
                return new ByteArrayInputStream(bytes);
            }
        };
    }
}
