// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Status;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.model.LogFailure;
import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlotSenderTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Queue<Runnable> reads = new ArrayDeque<>();
    private final FakeServerCall<String, StreamResponse> call = new FakeServerCall<>();
    private final ScheduledExecutorService timer =
            new SimulatedProcess(new SimulatedScheduler(1), "broker", Assertions::fail)
                    .executor("timer");
    private final ServerStream<String, StreamResponse> stream =
            new ServerStream<>(call, tasks::add, timer);
    private final ResponseMemoryBudget budget =
            new ResponseMemoryBudget(ResponseMemoryBudget.FLOOR_BYTES, change -> {});
    private final SlotSender pump = new SlotSender(stream, reads::add, budget.share());
    private final List<String> events = new ArrayList<>();

    SlotSenderTest() {
        stream.serve(
                new StreamHandler<>() {
                    @Override
                    public void onRequest(String request) {}

                    @Override
                    public void onHalfClose() {}

                    @Override
                    public boolean proceed() {
                        pump.run();
                        return true;
                    }

                    @Override
                    public void onTick() {}

                    @Override
                    public void onLifetimeEnd(LogFailure why) {}

                    @Override
                    public Status onException(Throwable thrown) {
                        throw new AssertionError(thrown);
                    }

                    @Override
                    public void release() {
                        pump.release();
                    }
                });
    }

    /** Sends {@code responses} small responses, one in each turn. */
    private final class Sender implements SlotSender.Slot {
        private final String name;
        private int responses;

        Sender(String name, int responses) {
            this.name = name;
            this.responses = responses;
        }

        @Override
        public boolean step() {
            events.add(name);
            pump.send(StreamResponse.of(FetchResponse.getDefaultInstance()));
            responses--;
            return responses > 0;
        }
    }

    /** Reads {@code count} times on another thread. */
    private final class Reader implements SlotSender.Slot {
        private final String name;
        private int count;
        private int limitBytes = AdaptiveReadSize.UNLIMITED;

        Reader(String name, int count) {
            this.name = name;
            this.count = count;
        }

        @Override
        public boolean step() {
            if (count > 0 && pump.mayRead(this, false)) {
                count--;
                pump.read(this, false, limitBytes, new LogQueues(reads::add), () -> result(name));
            }
            return false;
        }
    }

    private SlotSender.ReadResult result(String name) {
        return new SlotSender.ReadResult() {
            @Override
            public boolean deliver() {
                events.add(name);
                return true;
            }

            @Override
            public void discard() {
                events.add(name + " discarded");
            }
        };
    }

    private void runAll() {
        pump.run();
        while (!tasks.isEmpty() || !reads.isEmpty()) {
            (tasks.isEmpty() ? reads : tasks).remove().run();
        }
    }

    @Test
    void givesSlotsTurnsWhileTheReceiverIsReady() {
        pump.enqueue(new Sender("a", 2));
        pump.enqueue(new Sender("b", 2));
        call.ready = false;
        pump.run();
        assertThat(events).isEmpty();
        call.ready = true;
        pump.run();
        assertThat(events).containsExactly("a", "b", "a", "b");
    }

    @Test
    void aSlotAtTheTailPassesThoseThatCatchUpButOnlyOnce() {
        pump.enqueue(new Reader("read", 1));
        pump.run();
        call.ready = false;
        runAll();
        pump.enqueue(new Sender("behind", 1));
        pump.enqueueAtTail(new Sender("tail", 2));

        call.ready = true;
        pump.run();

        assertThat(events).containsExactly("tail", "read", "behind", "tail");
    }

    @Test
    void letsSlotsReadInTurn() {
        pump.enqueue(new Reader("a", 2));
        pump.enqueue(new Reader("b", 2));
        pump.enqueue(new Reader("c", 2));
        runAll();
        assertThat(events).containsExactly("a", "b", "c", "a", "b", "c");
    }

    @Test
    void letsTheNextSlotReadIfOneNoLongerWantsTo() {
        Reader ended = new Reader("ended", 1);
        pump.enqueue(new Reader("a", 1));
        pump.enqueue(ended);
        pump.enqueue(new Reader("b", 1));
        pump.run();
        ended.count = 0;
        runAll();
        assertThat(events).containsExactly("a", "b");
    }

    @Test
    void discardsAResultThatArrivesAfterTheEnd() {
        pump.enqueue(new Reader("a", 1));
        pump.run();
        stream.end(Status.getDefaultInstance());
        runAll();
        assertThat(events).containsExactly("a discarded");
    }

    @Test
    void givesASlotAnotherTurnOnceThereIsMemory() {
        Optional<ResponseMemoryBudget.Charge> all =
                pump.reserve(() -> false, ResponseMemoryBudget.FLOOR_BYTES);
        pump.enqueue(() -> {
            Optional<ResponseMemoryBudget.Charge> room = pump.reserve(new Sender("a", 1), 10);
            events.add(room.isPresent() ? "room" : "no room");
            return false;
        });
        runAll();
        assertThat(events).containsExactly("no room");
        all.orElseThrow().release();
        runAll();
        assertThat(events).containsExactly("no room", "a");
    }

    @ParameterizedTest
    @CsvSource({"65536, 16", "262144, 4", "2147483647, 1"})
    void startsAsManyReadsAsFitIntoOneMebibyte(int limitBytes, int expected) {
        for (int i = 0; i < 100; i++) {
            Reader reader = new Reader("r" + i, 1);
            reader.limitBytes = limitBytes;
            pump.enqueue(reader);
        }
        pump.run();
        assertThat(reads).hasSize(expected);

        call.ready = false;
        runAll();
        call.ready = true;
        pump.run();
        assertThat(events).hasSize(expected);
        assertThat(reads).hasSize(expected);

        runAll();
        assertThat(events).hasSize(100);
    }

    @Test
    void aQuickSlotDoesNotReadTwiceWhileAnotherReadsOnce() {
        for (String name : List.of("slow", "quick")) {
            Reader reader = new Reader(name, 2);
            reader.limitBytes = 1;
            pump.enqueue(reader);
        }
        pump.run();
        Runnable slow = reads.remove();

        runAll();
        assertThat(events).containsExactly("quick");

        slow.run();
        runAll();
        assertThat(events).containsExactly("quick", "slow", "quick", "slow");
    }
}
