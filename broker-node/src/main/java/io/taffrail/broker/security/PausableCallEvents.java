// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.grpc.Context;
import io.grpc.ServerCall;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Holds back the events of a gRPC call, such as its requests, on their way to the handler. They
 * wait in order while the call is paused, as it is at first. Used on the connection's event loop.
 */
final class PausableCallEvents<Q> extends ServerCall.Listener<Q> {
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private final Context context = Context.current();
    private final Consumer<RuntimeException> onBug;
    private ServerCall.Listener<Q> receiver = new ServerCall.Listener<>() {};
    private boolean paused = true;
    private boolean over;

    PausableCallEvents(Consumer<RuntimeException> onBug) {
        this.onBug = onBug;
    }

    void deliverTo(ServerCall.Listener<Q> listener) {
        receiver = listener;
    }

    /** Holds back requests until {@link #resume}. */
    void pause() {
        paused = true;
    }

    /** Runs a step, and then the events that wait. Does nothing if the call has ended. */
    void resume(Runnable first) {
        Context before = context.attach();
        try {
            if (!over) {
                first.run();
                paused = false;
                receiver.onReady();
                deliver();
            }
        } catch (RuntimeException e) {
            onBug.accept(e);
        } finally {
            context.detach(before);
        }
    }

    private void deliver() {
        while (!paused && !waiting.isEmpty()) {
            waiting.remove().run();
        }
    }

    @Override
    public void onMessage(Q request) {
        waiting.add(() -> receiver.onMessage(request));
        deliver();
    }

    @Override
    public void onHalfClose() {
        waiting.add(() -> receiver.onHalfClose());
        deliver();
    }

    @Override
    public void onReady() {
        receiver.onReady();
    }

    @Override
    public void onCancel() {
        over = true;
        waiting.clear();
        receiver.onCancel();
    }

    @Override
    public void onComplete() {
        over = true;
        waiting.clear();
        receiver.onComplete();
    }
}
