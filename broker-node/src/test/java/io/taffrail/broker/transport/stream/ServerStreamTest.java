// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Status;
import io.grpc.ServerCall;
import io.taffrail.model.LogFailure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ServerStreamTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final FakeServerCall<String, String> call = new FakeServerCall<>();
    private final ServerStream<String, String> stream = new ServerStream<>(call, tasks::add, null);
    private final Recorder handler = new Recorder();
    private final ServerCall.Listener<String> listener = stream.serve(handler);

    private static final class Recorder implements StreamHandler<String> {
        final List<String> events = new ArrayList<>();
        boolean acceptsMore = true;

        @Override
        public void onRequest(String request) {
            events.add(request);
            if (request.equals("bug")) {
                throw new OutOfMemoryError("Cannot reserve 1 bytes of direct memory");
            }
        }

        @Override
        public void onHalfClose() {
            events.add("half close");
        }

        @Override
        public boolean proceed() {
            events.add("proceed");
            return acceptsMore;
        }

        @Override
        public void onTick() {}

        @Override
        public void onLifetimeEnd(LogFailure why) {}

        @Override
        public Status onException(Throwable thrown) {
            return Status.newBuilder().setCode(io.grpc.Status.Code.INTERNAL.value()).build();
        }

        @Override
        public void release() {
            events.add("release");
        }
    }

    private void runTasks() {
        for (Runnable next = tasks.poll(); next != null; next = tasks.poll()) {
            next.run();
        }
    }

    @Test
    void asksForTheNextRequestOnceTheHandlerAcceptsIt() {
        assertThat(call.requested).isEqualTo(1);
        handler.acceptsMore = false;
        listener.onMessage("a");
        runTasks();
        assertThat(call.requested).isEqualTo(1);
        handler.acceptsMore = true;
        listener.onReady();
        listener.onReady();
        runTasks();
        assertThat(call.requested).isEqualTo(2);
    }

    @Test
    void proceedsOnceForTasksThatArriveTogether() {
        stream.later(() -> handler.events.add("a"));
        stream.later(() -> handler.events.add("b"));
        runTasks();
        assertThat(handler.events).containsExactly("proceed", "a", "b", "proceed");
    }

    @Test
    void endsTheCallOnceAfterAnException() {
        listener.onMessage("bug");
        listener.onHalfClose();
        runTasks();
        listener.onCancel();
        runTasks();
        assertThat(handler.events).containsExactly("proceed", "bug", "release");
        assertThat(call.closed.getCode()).isEqualTo(io.grpc.Status.Code.INTERNAL);
    }

    @Test
    void runsTheOtherTaskAfterTheEnd() {
        stream.laterOr(
                () -> handler.events.add("sent"), () -> handler.events.add("buffer released"));
        stream.end(Status.getDefaultInstance());
        runTasks();
        assertThat(handler.events).containsExactly("release", "buffer released");
    }

    @Test
    void sendsNothingToAClientThatHasGone() {
        call.cancelled = true;
        stream.send("lost");
        stream.end(Status.getDefaultInstance());
        assertThat(call.sent).isEmpty();
        assertThat(call.closed).isNull();
    }
}
