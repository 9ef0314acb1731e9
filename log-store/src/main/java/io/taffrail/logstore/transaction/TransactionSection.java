// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Section with the transactions in a producer snapshot of version 2.
 *
 * <pre>
 *   4  number of open transactions, oldest first
 *      each: 8 writer  4 number  8 first offset  8 last offset  4 leader epoch
 *            8 records  8 end sequence  8 bytes  8 append time
 *   4  number of markers that may not be committed
 *      each: 8 first offset of the transaction  8 offset of the marker
 *   4  number of aborted ranges
 *      each: 8 writer  4 number  8 first offset  8 offset of the marker  4 first aborted sequence
 * </pre>
 */
public final class TransactionSection {
    private static final int OPEN_BYTES = 64;
    private static final int ENDING_BYTES = 16;
    private static final int ABORTED_BYTES = 32;

    /** Bytes of a snapshot. */
    public interface Source {
        /** Returns the next bytes, in little-endian order. */
        ByteBuffer next(int count) throws IOException;
    }

    private TransactionSection() {}

    /** Returns the section, or no bytes if there is nothing to store. */
    public static ByteBuffer encode(TransactionStates states) {
        TransactionStates.Content content = states.content();
        int size =
                content.open().size() * OPEN_BYTES
                        + content.endings().size() * ENDING_BYTES
                        + content.aborted().size() * ABORTED_BYTES;
        if (size == 0) {
            return ByteBuffer.allocate(0);
        }
        ByteBuffer bytes =
                ByteBuffer.allocate(size + 3 * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(content.open().size());
        for (UndecidedShare open : content.open()) {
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
        for (AbortedRanges.Range range : content.aborted().ranges()) {
            bytes.putLong(range.writerId()).putInt(range.number());
            bytes.putLong(range.firstOffset()).putLong(range.markerOffset());
            bytes.putInt(range.firstSequence());
        }
        return bytes.flip();
    }

    /** Reads a section into {@code states}. */
    public static void read(Source source, TransactionStates states) throws IOException {
        List<UndecidedShare> open =
                readList(
                        source,
                        OPEN_BYTES,
                        b ->
                                new UndecidedShare(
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
        AbortedRanges aborted = AbortedRanges.NONE;
        for (AbortedRanges.Range range :
                readList(
                        source,
                        ABORTED_BYTES,
                        b ->
                                new AbortedRanges.Range(
                                        b.getLong(),
                                        b.getInt(),
                                        b.getLong(),
                                        b.getLong(),
                                        b.getInt()))) {
            aborted = aborted.plus(range);
        }
        states.restore(new TransactionStates.Content(open, endings, aborted));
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
