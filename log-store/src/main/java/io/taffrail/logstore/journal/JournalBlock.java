// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Defines the byte layout of a block of the journal, which is one disk sector. An old number means
 * a write that did not happen, and a wrong checksum means damage or a write that was torn. Each
 * block begins with a header, so that the bytes of users' records are never taken for one.
 *
 * <pre>
 * at  bytes
 *  0    4   CRC-32C of bytes 4…511
 *  4    8   running number
 * 12    2   number of blocks before this one in its round
 * 14    2   size of the payload
 * 16  496   payload, then zeros
 * </pre>
 *
 * All methods take a little-endian buffer, which no other thread uses, and the index at which the
 * block begins.
 */
final class JournalBlock {
    static final int BYTES = 512;
    static final int HEADER_BYTES = 16;
    static final int PAYLOAD_BYTES = BYTES - HEADER_BYTES;

    /** Rounds fill whole pages of 4 KiB, because the system must read a page to change a part. */
    static final int PER_PAGE = 8;

    static final int PAGE_BYTES = PER_PAGE * BYTES;

    private static final int NUMBER = 4;
    private static final int INDEX_IN_ROUND = 12;
    private static final int PAYLOAD_SIZE = 14;
    private static final byte[] ZEROS = new byte[BYTES];

    private JournalBlock() {}

    /** Returns the number of blocks in a round with so many bytes of records. */
    static int countFor(long bytes) {
        long pagePayload = (long) PER_PAGE * PAYLOAD_BYTES;
        return Math.toIntExact((bytes + pagePayload - 1) / pagePayload * PER_PAGE);
    }

    /** Completes a block whose payload has been written. */
    static void seal(ByteBuffer buffer, int at, long number, int indexInRound, int payloadBytes) {
        buffer.put(at + HEADER_BYTES + payloadBytes, ZEROS, 0, PAYLOAD_BYTES - payloadBytes)
                .putLong(at + NUMBER, number)
                .putChar(at + INDEX_IN_ROUND, (char) indexInRound)
                .putChar(at + PAYLOAD_SIZE, (char) payloadBytes)
                .putInt(at, checksum(buffer, at));
    }

    static boolean isIntact(ByteBuffer buffer, int at) {
        return buffer.getInt(at) == checksum(buffer, at)
                && buffer.getChar(at + PAYLOAD_SIZE) <= PAYLOAD_BYTES;
    }

    static boolean isZeros(ByteBuffer buffer, int at) {
        return buffer.slice(at, BYTES).equals(ByteBuffer.wrap(ZEROS));
    }

    static long number(ByteBuffer buffer, int at) {
        return buffer.getLong(at + NUMBER);
    }

    /** Returns the number of the first block in this block's round. */
    static long roundStart(ByteBuffer buffer, int at) {
        return number(buffer, at) - buffer.getChar(at + INDEX_IN_ROUND);
    }

    static ByteBuffer payload(ByteBuffer buffer, int at) {
        return buffer.slice(at + HEADER_BYTES, buffer.getChar(at + PAYLOAD_SIZE));
    }

    private static int checksum(ByteBuffer buffer, int at) {
        CRC32C crc = new CRC32C();
        int position = buffer.position();
        int limit = buffer.limit();
        crc.update(buffer.limit(at + BYTES).position(at + NUMBER)); // a slice would be garbage
        buffer.limit(limit).position(position);
        return (int) crc.getValue();
    }
}
