// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends requests to other brokers over a pool of streaming calls of one method, which stay open.
 * Each call carries one request at a time. So a request does not pay for a new call, and a slow one
 * delays no other, as it would on a single shared stream. Thread-safe.
 */
final class PooledCalls<Q, R> {
    /** Limit for the idle calls to one broker. */
    static final int MAX_IDLE = 64;

    /** Time after which an unused call ends, because a connection allows only so many. */
    private static final Duration IDLE = Duration.ofSeconds(5);

    private final Function<HostPort, ClientCall<Q, R>> newCall;
    private final ScheduledExecutorService timer;
    private final Map<HostPort, Deque<Call>> idle = new HashMap<>(); // guarded by this

    PooledCalls(Function<HostPort, ClientCall<Q, R>> newCall, ScheduledExecutorService timer) {
        this.newCall = newCall;
        this.timer = timer;
    }

    /**
     * Asks a broker. Fails as a unary call would. Cancelling the future ends the question's call.
     */
    CompletableFuture<R> ask(HostPort address, Q request, Duration atMost) {
        Question question = new Question(request);
        Optional<Call> open = take(address, question);
        open.orElseGet(() -> start(address, question)).send(question);
        Future<?> alarm = timer.schedule(question::expire, atMost.toNanos(), TimeUnit.NANOSECONDS);
        var _ = question.answer.whenComplete((answer, thrown) -> alarm.cancel(false));
        return question.answer;
    }

    private synchronized Optional<Call> take(HostPort address, Question question) {
        Deque<Call> calls = idle.get(address);
        if (calls == null) {
            return Optional.empty();
        }
        Call call = calls.getLast();
        removeIdle(call);
        call.question = question;
        call.isReused = true;
        call.wasUsed = true;
        return Optional.of(call);
    }

    private synchronized void removeIdle(Call call) {
        Deque<Call> calls = idle.get(call.address);
        if (calls != null && calls.removeLastOccurrence(call) && calls.isEmpty()) {
            idle.remove(call.address);
        }
    }

    private synchronized boolean addIdle(Call call) {
        Deque<Call> calls = idle.computeIfAbsent(call.address, first -> new ArrayDeque<>());
        return calls.size() < MAX_IDLE && calls.add(call);
    }

    private Call start(HostPort address, Question question) {
        Call call = new Call(address, question);
        call.start();
        call.endIfUnused();
        return call;
    }

    private final class Question {
        final Q request;
        final CompletableFuture<R> answer = new CompletableFuture<>();

        Question(Q request) {
            this.request = request;
        }

        void expire() {
            answer.completeExceptionally(Status.DEADLINE_EXCEEDED.asRuntimeException());
        }
    }

    /** One call. Its own lock guards the use of gRPC's call, and that of the pool its fields. */
    private final class Call extends ClientCall.Listener<R> {
        final HostPort address;
        private final ClientCall<Q, R> call;
        Question question; // null while it is idle, and after its end
        boolean isReused;
        boolean wasUsed = true; // since the last look
        private boolean isClosed;
        private boolean isCancelled; // guarded by this

        Call(HostPort address, Question first) {
            this.address = address;
            this.call = newCall.apply(address);
            this.question = first;
        }

        synchronized void start() {
            call.start(this, new Metadata());
            call.request(Integer.MAX_VALUE); // each question gets one answer
        }

        /** Ends the call if it has been idle since the last look. Otherwise looks again later. */
        void endIfUnused() {
            synchronized (PooledCalls.this) {
                if (isClosed) {
                    return;
                }
                if (wasUsed || question != null) {
                    wasUsed = false;
                    var _ = timer.schedule(this::endIfUnused, IDLE.toNanos(), TimeUnit.NANOSECONDS);
                    return;
                }
                removeIdle(this);
            }
            synchronized (this) {
                if (!isCancelled) {
                    call.halfClose();
                }
            }
        }

        void send(Question sent) {
            synchronized (this) {
                if (!isCancelled) {
                    call.sendMessage(sent.request);
                }
            }
            var _ =
                    sent.answer.whenComplete((answer, thrown) -> {
                        if (thrown != null && giveUp(sent)) {
                            cancel("the answer is no longer wanted");
                        }
                    });
        }

        private boolean giveUp(Question sent) {
            synchronized (PooledCalls.this) {
                if (!sent.equals(question)) {
                    return false;
                }
                question = null;
                return true;
            }
        }

        private synchronized void cancel(String why) {
            isCancelled = true;
            call.cancel(why, null);
        }

        @Override
        public void onMessage(R answer) {
            Question answered;
            boolean isKept;
            synchronized (PooledCalls.this) {
                answered = question;
                question = null;
                isKept = answered != null && addIdle(this);
            }
            if (!isKept) {
                cancel("the call is no longer needed");
            }
            if (answered != null) {
                answered.answer.complete(answer);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            Question unanswered;
            boolean mayRepeat;
            synchronized (PooledCalls.this) {
                removeIdle(this);
                isClosed = true;
                unanswered = question;
                question = null;
                mayRepeat = isReused && status.isOk(); // the broker has not read it
            }
            if (unanswered == null) {
                return;
            }
            if (mayRepeat) {
                PooledCalls.this.start(address, unanswered).send(unanswered);
            } else {
                Status why =
                        status.isOk() ? Status.UNAVAILABLE.withDescription("no answer") : status;
                unanswered.answer.completeExceptionally(why.asRuntimeException(trailers));
            }
        }
    }
}
