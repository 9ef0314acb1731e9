// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.kafka.server.BadClientException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Source of a request that limits the number of its fields, because a byte can become an object of
 * fifty.
 */
final class CountingReader extends ByteBufferAccessor {
    /** Enough for 10,000 partitions with a topic each. */
    private static final int MAX_FIELDS = 150_000;

    private static final int FIELD_BYTES = 48;

    private int fields;

    CountingReader(ByteBuffer frame) {
        super(frame);
    }

    private void count() {
        if (++fields > MAX_FIELDS) {
            throw new BadClientException("a request has more than " + MAX_FIELDS + " fields");
        }
    }

    /** Returns an estimate of the memory of the objects that were read. */
    long objectBytes() {
        return (long) fields * FIELD_BYTES;
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }
}
