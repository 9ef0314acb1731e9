// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PooledCallsTest {
    private static final HostPort BROKER = HostPort.parse("127.0.0.1:1");

    private static final class FakeCall extends ClientCall<String, String> {
        final List<String> sent = new ArrayList<>();
        final CompletableFuture<Void> cancelled = new CompletableFuture<>();
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        Listener<String> listener;

        @Override
        public void start(Listener<String> responses, Metadata headers) {
            listener = responses;
        }

        @Override
        public void request(int count) {}

        @Override
        public void cancel(String message, Throwable cause) {
            cancelled.complete(null);
        }

        @Override
        public void halfClose() {
            ended.complete(null);
        }

        @Override
        public void sendMessage(String message) {
            sent.add(message);
        }
    }

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<FakeCall> calls = new ArrayList<>();
    private final PooledCalls<String, String> pool = new PooledCalls<>(address -> newCall(), timer);

    private FakeCall newCall() {
        calls.add(new FakeCall());
        return calls.get(calls.size() - 1);
    }

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    private CompletableFuture<String> ask(String question) {
        return pool.ask(BROKER, question, Duration.ofMinutes(1));
    }

    private static Status.Code codeOf(CompletableFuture<String> answer) {
        return answer.handle((none, thrown) -> Status.fromThrowable(thrown).getCode()).join();
    }

    @Test
    void aQuestionUsesAnIdleCallButNeverWaitsForABusyOne() {
        CompletableFuture<String> slow = ask("slow");
        CompletableFuture<String> quick = ask("quick");
        calls.get(1).listener.onMessage("done");
        var _ = ask("next");

        assertThat(slow).isNotDone();
        assertThat(quick).isCompletedWithValue("done");
        assertThat(calls)
                .extracting(call -> call.sent)
                .containsExactly(List.of("slow"), List.of("quick", "next"));
    }

    @Test
    void aQuestionThatCrossesTheEndOfAnIdleCallIsRepeatedOnce() {
        var _ = ask("first");
        calls.get(0).listener.onMessage("done");
        CompletableFuture<String> crossing = ask("second");

        calls.get(0).listener.onClose(Status.OK, new Metadata());
        assertThat(calls.get(1).sent).containsExactly("second");
        calls.get(1).listener.onClose(Status.OK, new Metadata());

        assertThat(codeOf(crossing)).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void aFailureIsNotRepeated() {
        var _ = ask("first");
        calls.get(0).listener.onMessage("done");
        CompletableFuture<String> refused = ask("second");
        calls.get(0).listener.onClose(Status.NOT_FOUND, new Metadata());

        assertThat(codeOf(refused)).isEqualTo(Status.Code.NOT_FOUND);
        assertThat(calls).hasSize(1);
    }

    @Test
    void aLateAnswerNeverReachesTheNextQuestion() {
        CompletableFuture<String> late = pool.ask(BROKER, "late", Duration.ZERO);
        assertThat(codeOf(late)).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
        calls.get(0).cancelled.join();
        calls.get(0).listener.onMessage("old");

        assertThat(ask("next")).isNotDone();
        assertThat(calls)
                .extracting(call -> call.sent)
                .containsExactly(List.of("late"), List.of("next"));
    }

    @Test
    void anIdleCallEndsButABusyOneDoesNot() {
        CompletableFuture<String> slow = ask("slow");
        var _ = ask("quick");
        calls.get(1).listener.onMessage("done");

        calls.get(1).ended.join();

        assertThat(calls.get(0).ended).isNotDone();
        assertThat(slow).isNotDone();
    }

    @Test
    void onlyALimitedNumberOfCallsStayOpen() {
        for (int i = 0; i < PooledCalls.MAX_IDLE + 3; i++) {
            var _ = ask("one of many");
        }
        calls.forEach(call -> call.listener.onMessage("done"));

        assertThat(calls).filteredOn(call -> call.cancelled.isDone()).hasSize(3);
    }
}
