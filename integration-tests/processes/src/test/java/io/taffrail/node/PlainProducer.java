// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.ProduceOpen;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.api.v1.ProduceResponse;
import io.taffrail.model.HostPort;
import io.taffrail.workload.Deadline;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Producer that uses only what the protocol documents: generated stubs, slot 0 and plain records.
 * It sends the values 0, 1, 2 and so on, one in each request, and always has some unanswered
 * requests. When the stream breaks, it opens another one and first sends the unanswered requests
 * again, oldest first. After that it sends nothing new until {@link #awaitAnswers}, because that
 * would take much of the CPU time.
 */
public final class PlainProducer implements AutoCloseable {
    private static final int IN_FLIGHT = 20;
    private static final long PAUSE_MS = 20;

    /**
     * Time that the client needs for each answer. It saves CPU time of the nodes, and while the
     * client handles the last answers of a stopping node, it sends requests that get none.
     */
    private static final long ANSWER_MS = 1;

    private final ManagedChannel channel;
    private final ProduceOpen open;
    private final Deque<ProduceRequest> unanswered = new ArrayDeque<>();
    private final AtomicInteger breaks = new AtomicInteger();
    private int next;
    private int resent;
    private int answered;
    private boolean paused;
    private boolean stopping;
    private StreamObserver<ProduceRequest> stream;

    /**
     * Starts to send.
     *
     * @param open first message of each stream; if it has a producer id, each request gets a
     *     sequence
     */
    public PlainProducer(HostPort address, ProduceOpen open) {
        this.channel =
                NettyChannelBuilder.forAddress(address.host(), address.port())
                        .usePlaintext()
                        .build();
        this.open = open;
        openStream();
    }

    private synchronized void openStream() {
        stream =
                LogServiceGrpc.newStub(channel)
                        .withWaitForReady()
                        .produce(new Answers(breaks.get()));
        stream.onNext(ProduceRequest.newBuilder().setOpen(open).build());
        resent += unanswered.size();
        paused |= breaks.get() > 0;
        unanswered.forEach(stream::onNext);
        sendMore();
    }

    private void sendMore() {
        while (unanswered.size() < IN_FLIGHT && !paused && !stopping) {
            ProduceRequest request = request(next++);
            unanswered.add(request);
            stream.onNext(request);
        }
    }

    private ProduceRequest request(int number) {
        ByteString value = ByteString.copyFromUtf8(Integer.toString(number));
        ProduceRequest.Builder request =
                ProduceRequest.newBuilder().addRecords(NewRecord.newBuilder().setValue(value));
        if (open.getProducerId() != 0) {
            request.setBaseSequence(number);
        }
        return request.build();
    }

    private synchronized void onAck(int life) {
        if (life == breaks.get()) {
            unanswered.remove();
            answered++;
            sendMore();
        }
    }

    private void onBreak() {
        breaks.incrementAndGet();
        synchronized (this) {
            if (stopping && unanswered.isEmpty()) {
                return;
            }
        }
        sleep(PAUSE_MS);
        openStream();
    }

    private static void sleep(long ms) {
        try {
            TimeUnit.MILLISECONDS.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the number of answered records. */
    synchronized int answered() {
        return answered;
    }

    /** Sends until {@code more} further records are answered, and goes on after that. */
    public void awaitAnswers(int more) throws Exception {
        int target = answered() + more;
        Deadline.await(
                target + " records are answered",
                () -> {
                    resume();
                    return answered() >= target;
                });
    }

    /** Sends nothing new until {@link #awaitAnswers}. */
    public synchronized void pause() {
        paused = true;
    }

    private synchronized void resume() {
        paused = false;
        sendMore();
    }

    /** Returns the number of requests that were sent again. */
    public synchronized int resent() {
        return resent;
    }

    /**
     * Sends nothing new, waits until all requests are answered, and returns the number of records.
     */
    public int finish() throws Exception {
        synchronized (this) {
            stopping = true;
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (unansweredCount() > 0) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError(unansweredCount() + " requests are unanswered");
            }
            sleep(PAUSE_MS);
        }
        return answered();
    }

    private synchronized int unansweredCount() {
        return unanswered.size();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    private final class Answers implements StreamObserver<ProduceResponse> {
        private final int life;

        Answers(int life) {
            this.life = life;
        }

        @Override
        public void onNext(ProduceResponse response) {
            for (int i = 0; i < response.getAcksCount(); i++) {
                onAck(life);
                sleep(ANSWER_MS);
            }
        }

        @Override
        public void onError(Throwable thrown) {
            if (!channel.isShutdown()) {
                onBreak();
            }
        }

        @Override
        public void onCompleted() {}
    }
}
