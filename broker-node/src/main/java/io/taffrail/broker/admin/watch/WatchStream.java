// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.watch;

import io.grpc.stub.ServerCallStreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.broker.transport.connection.InternalErrors;
import io.taffrail.broker.transport.connection.StreamLifetime;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends changes to a client that watches the cluster or its topics, as fast as the client reads.
 * Nothing is queued for a slow client: while the stream has no room, no responses are created, and
 * the next one covers all changes since the last.
 *
 * <p>Any thread may call {@link #wake}. The work is done on the executor, by one thread at a time.
 */
final class WatchStream<R> {
    /** Source of the responses. Called by one thread at a time. */
    @FunctionalInterface
    interface Source<R> {
        /** Returns responses with all changes since the last call; none if nothing changed. */
        Iterator<R> next();
    }

    private final ServerCallStreamObserver<R> observer;
    private final Source<R> source;
    private final Executor executor;
    private final String method;
    private final AtomicInteger wakeUps = new AtomicInteger();
    private final ConcurrentLinkedQueue<ListenerRegistration> subscriptions =
            new ConcurrentLinkedQueue<>();
    private volatile Optional<LogFailure> over = Optional.empty();
    private volatile boolean begun;
    private volatile boolean ended;

    /** Used only by the thread that does the work. */
    private Iterator<R> answers = Collections.emptyIterator();

    /**
     * Creates the watch and sets the observer's handlers. gRPC allows that only until the handler
     * of the call returns.
     */
    WatchStream(
            ServerCallStreamObserver<R> observer,
            Source<R> source,
            Executor executor,
            String method) {
        this.observer = observer;
        this.source = source;
        this.executor = executor;
        this.method = method;
        observer.setOnReadyHandler(this::wake);
        observer.setOnCancelHandler(this::end);
    }

    /** Ends the stream with its connection. */
    void endWith(StreamLifetime lifetime) {
        closeAtEnd(lifetime.whenOver(this::endSoon));
    }

    /**
     * Ends the stream when this broker loses contact with the controllers. Otherwise the client
     * would never learn about new leaders.
     */
    void endWhenOutOfTouch(ClusterView view) {
        LogFailure why =
                LogFailure.of(
                        LogError.RECONNECT,
                        "this broker lost contact with the controllers, so its metadata may be"
                                + " out of date; connect to another broker");
        closeAtEnd(view.whenOutOfTouch(() -> endSoon(why)));
    }

    private void endSoon(LogFailure why) {
        over = Optional.of(why);
        wake();
    }

    /** Closes the subscription when the stream ends. */
    void closeAtEnd(ListenerRegistration subscription) {
        subscriptions.add(subscription);
        if (ended) {
            closeSubscriptions();
        }
    }

    /** Starts sending, or sends the client to another broker if this one has no metadata. */
    void beginWith(MetadataImage image) {
        if (NoMetadataError.isIn(image)) {
            endSoon(LogFailure.of(LogError.RECONNECT, NoMetadataError.failure().message()));
        } else {
            begin();
        }
    }

    /** Starts sending. */
    void begin() {
        begun = true;
        wake();
    }

    /**
     * Checks on the executor whether there is something to send. Any thread may call this. Does not
     * block.
     */
    void wake() {
        if (wakeUps.getAndIncrement() == 0) {
            executor.execute(this::work);
        }
    }

    private void work() {
        int seen;
        do {
            seen = wakeUps.get();
            turn();
        } while (!wakeUps.compareAndSet(seen, 0));
    }

    private void turn() {
        try {
            if (!ended) {
                send();
            }
        } catch (RuntimeException
                | Error e) { // otherwise wakeUps would never return to 0, and the watch would hang
            fail(e);
        }
    }

    private void send() {
        while (over.isEmpty() && begun && observer.isReady() && hasAnswer()) {
            observer.onNext(answers.next());
        }
        if (over.isPresent()) {
            fail(StatusTranslator.toException(over.get()));
        }
    }

    private boolean hasAnswer() {
        if (!answers.hasNext()) {
            answers = source.next();
        }
        return answers.hasNext();
    }

    private void fail(Throwable thrown) {
        if (ended) {
            return;
        }
        end();
        if (thrown instanceof Error error) {
            failForNow(error);
        } else {
            observer.onError(InternalErrors.toStatus(thrown, method));
        }
    }

    private void failForNow(Error error) {
        try {
            observer.onError(InternalErrors.toRetriable(error, method));
        } catch (IllegalStateException e) {
            // gRPC has ended the call itself, because the error came out of sending a message.
        }
    }

    private void end() {
        ended = true;
        closeSubscriptions();
    }

    private void closeSubscriptions() {
        for (ListenerRegistration next = subscriptions.poll();
                next != null;
                next = subscriptions.poll()) {
            next.close();
        }
    }
}
