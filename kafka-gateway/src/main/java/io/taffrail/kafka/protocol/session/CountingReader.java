// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import io.taffrail.kafka.server.BadClientException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Feeds the bytes of a request to Kafka's parser, and stops it if the request has too many fields
 * or takes too much CPU time. A limit on bytes is not enough, because one byte can become an object
 * of fifty. For one thread.
 */
public final class CountingReader extends ByteBufferAccessor {
    /** Enough for 10,000 partitions with a topic each. */
    private static final int MAX_FIELDS = 150_000;

    private static final int FIELD_BYTES = 48;

    private static final int FIELDS_PER_CHECK = 256;
    private static final long MAX_CPU_NANOS = 500_000_000;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private int fields;
    private long firstCheckNanos;

    public CountingReader(ByteBuffer frame) {
        super(frame);
    }

    private void count() {
        if (++fields > MAX_FIELDS) {
            throw new BadClientException("a request has more than " + MAX_FIELDS + " fields");
        }
        if (fields % FIELDS_PER_CHECK == 0) {
            checkTime();
        }
    }

    /**
     * Ends a request that blocks the event loop. Kafka's readers collect topics in hash tables
     * whose growth takes cubic time if names are equal: seconds for 2,000. This check cannot
     * interrupt one such step.
     */
    private void checkTime() {
        long nowNanos = THREADS.getCurrentThreadCpuTime(); // excludes pauses of a busy machine
        if (fields == FIELDS_PER_CHECK) {
            firstCheckNanos = nowNanos;
        } else if (nowNanos - firstCheckNanos > MAX_CPU_NANOS) {
            throw new BadClientException(
                    "a request takes more than 0.5 s to parse, probably because it repeats a name");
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
