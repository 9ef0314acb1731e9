// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import com.google.common.primitives.Bytes;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.transaction.TransactionSection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.UnaryOperator;

/** The bytes of a {@link TransactionSection}, which planted bugs change while the log is closed. */
final class StoredTransactions {
    private static final int OPEN_BYTES = 64;
    private static final int ENDING_BYTES = 16;
    private static final int MAX_PRODUCERS = 10_000;
    private static final byte[] EMPTY_LIST = new byte[Integer.BYTES];

    private final byte[] open;
    private final byte[] endings;
    private final byte[] aborted;

    private StoredTransactions(byte[] open, byte[] endings, byte[] aborted) {
        this.open = open;
        this.endings = endings;
        this.aborted = aborted;
    }

    /** Rewrites a snapshot. Returns the transactions that it had. */
    static StoredTransactions alter(
            ProducerSnapshot snapshot, UnaryOperator<StoredTransactions> alteration)
            throws IOException {
        ProducerStates producers =
                snapshot.files().exists(snapshot.path())
                        ? snapshot.read(MAX_PRODUCERS)
                        : new ProducerStates(MAX_PRODUCERS);
        StoredTransactions before = of(TransactionSection.encode(producers.transactions()));
        StoredTransactions after = alteration.apply(before);
        ByteBuffer section =
                ByteBuffer.wrap(Bytes.concat(after.open, after.endings, after.aborted));
        TransactionSection.read(
                count -> ByteBuffer.wrap(take(section, count)).order(ByteOrder.LITTLE_ENDIAN),
                producers.transactions());
        snapshot.write(producers);
        return before;
    }

    private static StoredTransactions of(ByteBuffer section) {
        return section.hasRemaining()
                ? new StoredTransactions(
                        takeList(section, OPEN_BYTES),
                        takeList(section, ENDING_BYTES),
                        take(section, section.remaining()))
                : new StoredTransactions(EMPTY_LIST, EMPTY_LIST, EMPTY_LIST);
    }

    private static byte[] takeList(ByteBuffer section, int itemBytes) {
        return take(section, Integer.BYTES + section.getInt(section.position()) * itemBytes);
    }

    private static byte[] take(ByteBuffer section, int count) {
        byte[] bytes = new byte[count];
        section.get(bytes);
        return bytes;
    }

    StoredTransactions withoutOpen() {
        return new StoredTransactions(EMPTY_LIST, endings, aborted);
    }

    StoredTransactions withoutAborted() {
        return new StoredTransactions(open, endings, EMPTY_LIST);
    }
}
