// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LargeFramesTest {
    @Test
    void aServerKeepsOnlyTheBuffersOfLargeReads() {
        ByteBuf joined = Unpooled.buffer().writeByte(7);
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        expected.write(7);
        for (int size : new int[] {1, 100_000, 1, 3_000, 200_000, 70_000, 1}) {
            byte[] bytes = new byte[size];
            new Random(size).nextBytes(bytes);
            expected.writeBytes(bytes);
            ByteBuf read = Unpooled.buffer(256 << 10).writeBytes(bytes);

            joined = LargeFrames.join(UnpooledByteBufAllocator.DEFAULT, joined, read);

            assertThat(read.refCnt()).isEqualTo(size > 3_000 ? 1 : 0);
        }
        assertThat(ByteBufUtil.getBytes(joined)).isEqualTo(expected.toByteArray());
        assertThat(joined.release()).isTrue();
    }
}
