// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ResponseMemoryBudgetTest {
    private static final int FLOOR = ResponseMemoryBudget.FLOOR_BYTES;

    private final AtomicLong told = new AtomicLong();
    private final ResponseMemoryBudget budget =
            new ResponseMemoryBudget(4L * FLOOR, told::addAndGet);

    @Test
    void givesWhatThereIs() {
        ResponseMemoryBudget.ClientAllowance share = budget.share();
        ResponseMemoryBudget.Charge first = share.reserve(3 * FLOOR).orElseThrow();
        ResponseMemoryBudget.Charge second = share.reserve(3 * FLOOR).orElseThrow();
        assertThat(second.bytes()).isEqualTo(FLOOR);
        assertThat(share.reserve(1)).isEmpty();
        assertThat(budget.heldBytes()).isEqualTo(4L * FLOOR).isEqualTo(told.get());
        first.release();
        first.release();
        assertThat(share.heldBytes()).isEqualTo(FLOOR);
        second.release();
        assertThat(budget.heldBytes()).isZero().isEqualTo(told.get());
    }

    @Test
    void givesAFloorToWhoeverHoldsNothing() {
        ResponseMemoryBudget.ClientAllowance greedy = budget.share();
        ResponseMemoryBudget.Charge all = greedy.reserve(4 * FLOOR).orElseThrow();
        ResponseMemoryBudget.ClientAllowance other = budget.share();
        assertThat(other.reserve(2 * FLOOR).map(ResponseMemoryBudget.Charge::bytes))
                .hasValue(FLOOR);
        assertThat(other.reserve(2 * FLOOR)).isEmpty();
        assertThat(all.bytes()).isEqualTo(4 * FLOOR);
    }

    @Test
    void countsWhatAnAnswerTakesIndeed() {
        ResponseMemoryBudget.ClientAllowance share = budget.share();
        ResponseMemoryBudget.Charge charge = share.reserve(100).orElseThrow();
        charge.resize(5 * FLOOR);
        assertThat(budget.heldBytes()).isEqualTo(5L * FLOOR);
        charge.resize(10);
        assertThat(budget.heldBytes()).isEqualTo(10);
        charge.release();
        assertThat(budget.heldBytes()).isZero();
    }

    @Test
    void tellsOnceThatThereMayBeRoom() {
        ResponseMemoryBudget.ClientAllowance share = budget.share();
        ResponseMemoryBudget.Charge charge = share.reserve(4 * FLOOR).orElseThrow();
        AtomicInteger calls = new AtomicInteger();
        share.whenRoom(calls::incrementAndGet);
        assertThat(calls).hasValue(0);
        charge.release();
        assertThat(calls).hasValue(1);
        Optional<ResponseMemoryBudget.Charge> next = share.reserve(FLOOR);
        next.orElseThrow().release();
        assertThat(calls).hasValue(1);
        share.whenRoom(calls::incrementAndGet); // there is room again, released in between
        assertThat(calls).hasValue(2);
    }
}
