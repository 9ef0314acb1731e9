// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.Header;
import io.taffrail.api.v1.NewRecord;

/** Way in which a producer turns the name of a record, such as {@code p0-17}, into a record. */
public enum RecordForm {
    /** Record whose value is the name. */
    PLAIN {
        @Override
        public NewRecord of(String name) {
            return NewRecord.newBuilder().setValue(ByteString.copyFromUtf8(name)).build();
        }
    },

    /** The same with a key. Records whose numbers are {@link #KEYS} apart have the same one. */
    KEYED {
        @Override
        public NewRecord of(String name) {
            return PLAIN.of(name).toBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + number(name) % KEYS))
                    .build();
        }
    },
    /**
     * Record with a key, for a compacted topic. One of three keys is deleted some time after it was
     * written. No key is written twice, so that a replica which missed a deletion keeps the key for
     * ever.
     */
    TABLE {
        @Override
        public NewRecord of(String name) {
            NewRecord.Builder record =
                    NewRecord.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key(name)))
                            .addHeaders(
                                    Header.newBuilder()
                                            .setKey(NAME)
                                            .setValue(ByteString.copyFromUtf8(name)));
            if (!isDeletion(name)) {
                record.setValue(ByteString.copyFromUtf8(name));
            }
            return record.build();
        }
    };

    public static final int KEYS = 16;

    /** Header with the name of the record, because tombstones have no value. */
    static final String NAME = "name";

    /** Records between a key and its deletion. With this distance no deletion deletes another. */
    private static final int KEPT_FOR = 32;

    private static final int ONE_OF = 3;

    public abstract NewRecord of(String name);

    static boolean isDeletion(String name) {
        int number = number(name);
        return number >= KEPT_FOR && number % ONE_OF == ONE_OF - 1;
    }

    static String key(String name) {
        return "key-" + (isDeletion(name) ? number(name) - KEPT_FOR : number(name));
    }

    private static int number(String name) {
        return Integer.parseInt(name.substring(name.indexOf('-') + 1));
    }
}
