// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.util.Arrays;

/** Change to the bytes or the size of a file that is not durable yet. */
sealed interface Change {
    /** Returns the number of the operation that made the change. */
    long number();

    void applyTo(SparseBytes content);

    /** Returns the lowest position that the change affects. */
    long position();

    /** Written bytes. The change owns the array. */
    final class Write implements Change {
        private final long number;
        private final long position;
        private final byte[] bytes;

        Write(long number, long position, byte[] bytes) {
            this.number = number;
            this.position = position;
            this.bytes = bytes;
        }

        @Override
        public long number() {
            return number;
        }

        @Override
        public long position() {
            return position;
        }

        int length() {
            return bytes.length;
        }

        long end() {
            return position + bytes.length;
        }

        @Override
        public void applyTo(SparseBytes content) {
            applyTo(content, 0, bytes.length);
        }

        void applyTo(SparseBytes content, int from, int length) {
            content.write(position + from, bytes, from, length);
        }

        void flipBit(long at, int bit) {
            if (at >= position && at < end()) {
                bytes[(int) (at - position)] ^= (byte) (1 << bit);
            }
        }

        /** Returns the part of the write below {@code size}. */
        Write cutTo(long size) {
            if (end() <= size) {
                return this;
            }
            int kept = (int) Math.max(0, size - position);
            return new Write(number, position, Arrays.copyOf(bytes, kept));
        }
    }

    /** Truncation to a smaller size. */
    record Truncate(long number, long position) implements Change {
        @Override
        public void applyTo(SparseBytes content) {
            content.truncate(position);
        }
    }
}
