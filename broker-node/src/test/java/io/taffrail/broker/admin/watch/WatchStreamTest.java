// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.testsupport.StreamStub;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WatchStreamTest {
    private final RoomyOrFull stream = new RoomyOrFull();
    private int state;
    private int sent = -1;
    private Optional<Error> failure = Optional.empty();
    private final WatchStream<Integer> watch =
            new WatchStream<>(stream, this::changes, Runnable::run, "taffrail.v1.Test/Watch");

    /** Returns the current state, unless it was sent already. */
    private Iterator<Integer> changes() {
        if (failure.isPresent()) {
            throw failure.get();
        }
        if (sent == state) {
            return Collections.emptyIterator();
        }
        sent = state;
        return List.of(state).iterator();
    }

    private void become(int next) {
        state = next;
        watch.wake();
    }

    @Test
    void sendsOnlyTheLastStateAfterAStreamWasFull() {
        watch.begin();
        stream.ready = false;
        for (int i = 1; i <= 100; i++) {
            become(i);
        }
        assertThat(stream.answers).containsExactly(0);

        stream.ready = true;
        stream.onReady.run();

        assertThat(stream.answers).containsExactly(0, 100);
    }

    @Test
    void sendsNothingBeforeItBegins() {
        become(1);
        assertThat(stream.answers).isEmpty();

        watch.begin();

        assertThat(stream.answers).containsExactly(1);
    }

    /** Netty and the JDK throw an error if there is no direct memory left, which is temporary. */
    @Test
    void anErrorEndsTheStreamWithAStatusThatClientsRetry() {
        stream.mayFail = true;
        watch.begin();
        failure = Optional.of(new OutOfMemoryError("Cannot reserve direct buffer memory"));
        become(1);
        assertThat(Status.fromThrowable(stream.failure).getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(stream.answers).containsExactly(0);
    }

    private static final class RoomyOrFull extends StreamStub<Integer> {
        private final List<Integer> answers = new ArrayList<>();
        private boolean ready = true;
        private boolean mayFail;
        private Throwable failure;
        private Runnable onReady = () -> {};

        @Override
        public boolean isReady() {
            return ready;
        }

        @Override
        public void setOnReadyHandler(Runnable handler) {
            onReady = handler;
        }

        @Override
        public void onNext(Integer answer) {
            answers.add(answer);
        }

        @Override
        public void onError(Throwable thrown) {
            if (!mayFail) {
                throw new AssertionError("the stream is not to end", thrown);
            }
            failure = thrown;
        }

        @Override
        public void onCompleted() {
            throw new AssertionError("the stream is not to end");
        }
    }
}
