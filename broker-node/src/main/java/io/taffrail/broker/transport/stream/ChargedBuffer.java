// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledDirectByteBuf;

/**
 * Wraps a response's pooled direct buffer, and returns its bytes to the {@code
 * ResponseMemoryBudget} once the transport has written or dropped them. It then releases the buffer
 * too. It is needed because pooled buffers do not report their release.
 */
final class ChargedBuffer extends UnpooledDirectByteBuf {
    private final ByteBuf owned;
    private final ResponseMemoryBudget.Charge charge;

    ChargedBuffer(ByteBuf owned, ResponseMemoryBudget.Charge charge) {
        super(
                owned.alloc(),
                owned.nioBuffer(owned.readerIndex(), owned.readableBytes()),
                owned.readableBytes());
        this.owned = owned;
        this.charge = charge;
    }

    @Override
    protected void deallocate() {
        super.deallocate(); // frees no memory, because the constructor passed it in
        owned.release();
        charge.release();
    }
}
