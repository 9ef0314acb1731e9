// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import io.taffrail.tier.store.StoreException.Kind;
import java.io.IOException;
import java.io.InputStream;

/**
 * Streams a {@link ObjectContent} for an upload, and fails if its length is not the declared one.
 * It fails before it returns the last bytes, so the store never receives such an object whole. For
 * one thread.
 */
final class ObjectContentStream extends InputStream {
    private final ObjectContent content;
    private final String target;
    private InputStream source;
    private long position;

    /** Creates a stream that opens the content at its first read. */
    ObjectContentStream(ObjectContent content, String target) {
        this.content = content;
        this.target = target;
    }

    @Override
    public int read() throws StoreException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws StoreException {
        long remaining = content.bytes() - position;
        if (remaining == 0) {
            return -1;
        }
        int wanted = (int) Math.min(length, remaining);
        int found;
        boolean hasMore;
        try {
            if (source == null) {
                source = content.open();
            }
            found = source.readNBytes(into, offset, wanted);
            hasMore = found == remaining && source.read() >= 0;
        } catch (IOException e) {
            throw new StoreException(
                    Kind.UNAVAILABLE, "cannot read the content for " + target + ": " + e, e);
        }
        position += found;
        if (found < wanted || hasMore) {
            throw new StoreException(
                    Kind.DAMAGED,
                    "expected %s bytes of content for %s, but found %s"
                            .formatted(content.bytes(), target, hasMore ? "more" : position));
        }
        return found;
    }

    @Override
    public void close() throws IOException {
        if (source != null) {
            source.close();
            source = null;
        }
    }
}
