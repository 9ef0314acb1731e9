// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.logstore.transaction.AbortedRanges.Range;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Section with the transactions in a producer snapshot of version 2 or 3.
 *
 * <pre>
 *   4  number of open transactions, oldest first
 *      each: 8 writer  4 number  8 first offset  8 last offset  4 leader epoch
 *            8 records  8 end sequence  8 bytes  8 append time
 *   4  number of markers that may not be committed
 *      each: 8 first offset of the transaction  8 offset of the marker
 *   4  number of aborted ranges
 *      each: 8 writer  4 number  8 first offset  8 offset of the marker  4 first aborted sequence
 *  in version 3, the span whose aborted ranges are on disk: 8 first offset  8 end offset
 * </pre>
 */
public final class TransactionSection {
    private static final int OPEN_BYTES = 64;
    private static final int ENDING_BYTES = 16;
    private static final int SPAN_BYTES = 16;

    /** Bytes of a snapshot. */
    public interface Source {
        /** Returns the next bytes, in little-endian order. */
        ByteBuffer next(int count) throws IOException;
    }

    private TransactionSection() {}

    /** Returns the section, or no bytes if there is nothing to store. */
    public static ByteBuffer encode(TransactionStates states) {
        TransactionStates.Content content = states.content();
        OffsetSpan evicted = content.aborted().evicted();
        int size =
                content.open().size() * OPEN_BYTES
                        + content.endings().size() * ENDING_BYTES
                        + content.aborted().size() * Range.BYTES
                        + (evicted.isEmpty() ? 0 : SPAN_BYTES);
        if (size == 0) {
            return ByteBuffer.allocate(0);
        }
        ByteBuffer bytes =
                ByteBuffer.allocate(size + 3 * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(content.open().size());
        for (OpenTransactionPart open : content.open()) {
            bytes.putLong(open.writerId()).putInt(open.number());
            bytes.putLong(open.firstOffset()).putLong(open.lastOffset()).putInt(open.leaderEpoch());
            bytes.putLong(open.records()).putLong(open.endSequence());
            bytes.putLong(open.bytes()).putLong(open.appendTimeMs());
        }
        bytes.putInt(content.endings().size());
        for (TransactionStates.Ending ending : content.endings()) {
            bytes.putLong(ending.firstOffset()).putLong(ending.markerOffset());
        }
        bytes.putInt(content.aborted().size());
        content.aborted().ranges().forEach(range -> range.writeTo(bytes));
        if (!evicted.isEmpty()) {
            bytes.putLong(evicted.fromOffset()).putLong(evicted.endOffset());
        }
        return bytes.flip();
    }

    /** Reads a section into {@code states}. */
    public static void read(Source source, TransactionStates states) throws IOException {
        List<OpenTransactionPart> open =
                readList(
                        source,
                        OPEN_BYTES,
                        b ->
                                new OpenTransactionPart(
                                        b.getLong(),
                                        b.getInt(),
                                        b.getLong(),
                                        b.getLong(),
                                        b.getInt(),
                                        b.getLong(),
                                        b.getLong(),
                                        b.getLong(),
                                        b.getLong()));
        List<TransactionStates.Ending> endings =
                readList(
                        source,
                        ENDING_BYTES,
                        b -> new TransactionStates.Ending(b.getLong(), b.getLong()));
        AbortedRanges aborted = AbortedRanges.of(readList(source, Range.BYTES, Range::read));
        states.restore(new TransactionStates.Content(open, endings, aborted));
    }

    /** Reads the rest of a section of version 3, after {@link #read}. */
    public static void readEvicted(Source source, TransactionStates states) throws IOException {
        ByteBuffer span = source.next(SPAN_BYTES);
        states.restoreEvicted(new OffsetSpan(span.getLong(), span.getLong()));
    }

    private static <T> List<T> readList(Source source, int itemBytes, Function<ByteBuffer, T> item)
            throws IOException {
        List<T> items = new ArrayList<>();
        for (int left = source.next(Integer.BYTES).getInt(); left > 0; left--) {
            items.add(item.apply(source.next(itemBytes)));
        }
        return items;
    }
}
