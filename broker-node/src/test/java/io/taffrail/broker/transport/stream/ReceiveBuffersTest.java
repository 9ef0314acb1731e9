// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static io.taffrail.broker.transport.stream.ReceiveBuffers.MIN_BYTES;
import static io.taffrail.broker.transport.stream.ReceiveBuffers.SLAB_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.KnownLength;
import io.grpc.internal.CompositeReadableBuffer;
import io.grpc.internal.ReadableBuffers;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Lent;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ReceiveBuffersTest {
    private final ReceiveBuffers buffers = new ReceiveBuffers(2 * SLAB_BYTES);
    private final Random random = new Random(1);

    private static final class Message extends ByteArrayInputStream implements KnownLength {
        Message(byte[] bytes) {
            super(bytes);
        }
    }

    private record Held(Lent lent, ByteString sent) {
        void assertUnchanged() {
            assertThat(lent.message().copy().bytes()).isEqualTo(sent);
        }

        boolean isOnHeap() {
            return lent.loan().isNone();
        }
    }

    private byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }

    private Held read(int count) {
        byte[] bytes = randomBytes(count);
        return new Held(buffers.read(new Message(bytes)), ByteString.copyFrom(bytes));
    }

    @Test
    void noMessageChangesBeforeItsLastLoanEnds() {
        List<Held> held = new ArrayList<>();
        int lent = 0;
        for (int step = 0; step < 600; step++) {
            Held next = read(MIN_BYTES + random.nextInt(SLAB_BYTES / 8));
            Loan shared = next.lent.loan().share();
            next.lent.loan().end();
            next.lent.loan().end();
            held.add(new Held(new Lent(next.lent.message(), shared), next.sent));
            lent += next.isOnHeap() ? 0 : next.sent.size();
            while (held.size() > random.nextInt(40)) {
                Held done = held.remove(random.nextInt(held.size()));
                done.assertUnchanged();
                done.lent.loan().end();
            }
        }

        assertThat(lent).as("bytes that passed through two slabs").isGreaterThan(10 * SLAB_BYTES);
    }

    @Test
    void messagesWithoutRoomGoToTheHeapUntilALoanEnds() {
        Held first = read(SLAB_BYTES);
        Held second = read(SLAB_BYTES);
        Held third = read(MIN_BYTES);
        first.lent.loan().end();

        assertThat(List.of(first, second, third, read(SLAB_BYTES), read(SLAB_BYTES + 1)))
                .extracting(Held::isOnHeap)
                .containsExactly(false, false, true, false, true);
        second.assertUnchanged();
        third.assertUnchanged();
    }

    @Test
    void theSlabOfADroppedLoanIsReplacedAfterACollection() throws InterruptedException {
        assertThat(read(SLAB_BYTES).isOnHeap()).isFalse();
        Held kept = read(SLAB_BYTES);

        while (read(MIN_BYTES).isOnHeap()) {
            System.gc();
            TimeUnit.MILLISECONDS.sleep(10);
        }

        kept.assertUnchanged();
    }

    @Test
    void readsAMessageFromSeveralBuffersOfTheTransport() {
        byte[] bytes = randomBytes(50_000);
        CompositeReadableBuffer frames = new CompositeReadableBuffer();
        frames.addBuffer(ReadableBuffers.wrap(ByteBuffer.wrap(bytes, 0, 7)));
        frames.addBuffer(ReadableBuffers.wrap(ByteBuffer.wrap(bytes, 7, bytes.length - 7)));

        Lent lent = buffers.read(ReadableBuffers.openStream(frames, true));

        assertThat(lent.loan().isNone()).isFalse();
        assertThat(lent.message().copy().bytes().toByteArray()).isEqualTo(bytes);
    }
}
