// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.work;

import io.grpc.Metadata;
import io.taffrail.api.v1.QueueServiceGrpc;
import io.taffrail.api.v1.WorkRequest;
import io.taffrail.api.v1.WorkResponse;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.ConnectionPurpose;
import io.taffrail.client.connection.OutageLog;
import io.taffrail.client.connection.RetryDelays;
import io.taffrail.client.connection.RpcFailure;
import io.taffrail.client.connection.StreamCall;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Keeps open the Work stream on which a queue worker receives its tasks. After each transient error
 * it opens the stream again, so that the worker keeps its tasks. If a broker stays silent, it tries
 * another. Thread-safe.
 */
final class TaskStream {
    private static final Duration TICK = Duration.ofMillis(500);

    /**
     * Ticks without a response after which another broker is tried: half of the lease. A pause of
     * this process does not count.
     */
    private static final int SILENT_TICKS = 10;

    /** Time after which a worker leaves a broker that does not answer. */
    static final Duration SILENCE = TICK.multipliedBy(SILENT_TICKS);

    private static final int MAX_MESSAGE_BYTES = 128 << 20;

    /** Receiver of the events. It is called with the stream's lock, and must not block. */
    interface Listener {
        /**
         * Returns false if it ignores a stale response. Another stream then repeats the tasks that
         * are still held (Q4).
         */
        boolean onResponse(WorkResponse response);

        /** Called twice a second, also after a failure. */
        void onTick();

        /** Called when a stream has broken, so that the worker may have lost its tasks. */
        void onBreak();

        /** Called if no other stream follows. */
        void onFailure(TaffrailException why);
    }

    private final ClusterConnection connection;
    private final WorkRequest.Builder request;
    private final Listener listener;
    private final RetryDelays backoff = new RetryDelays();
    private final OutageLog outage;
    private StreamCall<WorkRequest, WorkResponse> call; // null if there is none

    /** Stream that keeps the lease until its replacement answers, or null. */
    private StreamCall<WorkRequest, WorkResponse> stale;

    private HostPort address; // of the newest stream
    private int streams; // number of the newest one
    private int silentTicks;
    private Optional<TaffrailException> failure = Optional.empty(); // until a broker answers
    private boolean closed;

    TaskStream(ClusterConnection connection, String queue, int maxTasks, Listener listener) {
        this.connection = connection;
        this.request =
                WorkRequest.newBuilder()
                        .setQueue(queue)
                        .setName(WorkerName.OF_THIS_PROCESS)
                        .setMaxTasks(maxTasks)
                        .setMaxMessageBytes(MAX_MESSAGE_BYTES);
        this.listener = listener;
        this.outage = new OutageLog("the tasks of queue " + queue, System::nanoTime);
    }

    void start() {
        connect(connection.door());
        connection.later(TICK, this::tick);
    }

    private synchronized void connect(HostPort at) {
        if (closed) {
            return;
        }
        address = at;
        silentTicks = 0;
        int stream = ++streams;
        call =
                StreamCall.begin(
                        connection.channels(),
                        at,
                        ConnectionPurpose.FETCH,
                        QueueServiceGrpc.getWorkMethod(),
                        new Metadata(),
                        response -> onResponse(stream, response),
                        why -> connection.later(Duration.ZERO, () -> onEnd(stream, why)));
        call.send(request.build());
        call.finish();
    }

    private synchronized void onResponse(int stream, WorkResponse response) {
        if (stream != streams || call == null) {
            return;
        }
        cancelStale();
        if (request.getResume().isEmpty()) {
            learnBrokers();
            request.setResume(response.getResume()); // names the worker, even if it is stale
        }
        connection.reached(address);
        backoff.reset();
        silentTicks = 0;
        failure = Optional.empty();
        if (!listener.onResponse(response)) {
            listener.onBreak();
            stale = call;
            connect(address);
            return;
        }
        request.setResume(response.getResume());
        if (response.getEnding()) {
            call.cancel("the connection is old");
            connect(connection.door());
        }
    }

    /**
     * Lets the worker go on without its bootstrap addresses. The watch names the brokers even if
     * there is no such topic.
     */
    private void learnBrokers() {
        connection.metadata().watch(List.of(request.getQueue()));
    }

    private synchronized void onEnd(int stream, RpcFailure why) {
        if (stream != streams || call == null) {
            return;
        }
        cancelStale();
        call = null;
        if (why.isNormalEnd()) {
            return;
        } // the worker has stopped
        Optional<TaffrailException> unreachable =
                connection
                        .failed(why)
                        .filter(any ->
                                request.getResume().isEmpty()
                                        && connection.settings().waitForBroker());
        failure = Optional.of(why.toException("cannot work for queue " + request.getQueue()));
        listener.onBreak();
        if (unreachable.isPresent() || !why.passes() || why.isTokenOverdue()) {
            listener.onFailure(unreachable.orElse(failure.get()));
        } else {
            connection.later(
                    backoff.after(why), () -> connect(connection.doorOtherThan(why.address())));
        }
    }

    private void cancelStale() {
        if (stale != null) {
            stale.cancel("the worker was paused");
            stale = null;
        }
    }

    private synchronized void tick() {
        if (closed) {
            return;
        }
        connection.later(TICK, this::tick);
        listener.onTick();
        outage.follow(failure, connection.channels().outageLog());
        if (call != null && ++silentTicks >= SILENT_TICKS) {
            call.cancel("the broker stopped responding");
            onEnd(streams, RpcFailure.local("the broker stopped responding", address));
        }
    }

    synchronized void close() {
        closed = true;
        cancelStale();
        if (call != null) {
            call.cancel("the worker has ended");
            call = null;
        }
    }
}
