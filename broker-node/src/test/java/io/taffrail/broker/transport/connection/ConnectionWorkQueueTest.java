// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ConnectionWorkQueueTest {
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Queue<Runnable> workers = new ArrayDeque<>();
    private final ConnectionWorkQueue turns = new ConnectionWorkQueue(loop::add);

    @Test
    void smallResponsesShareEightMebibytesUntilTheLoopHasSeenThem() {
        for (int i = 0; i < 2_000; i++) {
            turns.execute(workers::add, () -> {}, 8 << 10);
        }
        assertThat(workers).hasSize(1_024);

        workers.remove().run();
        assertThat(workers).hasSize(1_023);

        loop.remove().run();
        assertThat(workers).hasSize(1_024);
    }

    @Test
    void smallResponsesDoNotPassALargeOne() {
        List<Integer> order = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            int number = i;
            turns.execute(workers::add, () -> order.add(number), i == 500 ? Integer.MAX_VALUE : 1);
        }
        assertThat(workers).hasSize(500);

        while (!workers.isEmpty()) {
            workers.remove().run();
            loop.remove().run();
        }

        assertThat(order).hasSize(1_000).isSorted();
    }
}
