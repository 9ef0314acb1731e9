// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

/**
 * Applies backpressure to a Produce stream: it counts the bytes of the requests that wait to be
 * appended, and the stream accepts no further request while they exceed the limit. Requests that
 * are already in the log do not count, so a partition that waits for its acks delays no other. Used
 * on the stream's thread.
 */
final class ProduceFlowControl {
    /** Limit while memory is scarce, so that a slow disk slows clients and does not evict them. */
    private static final int SCARCE_BYTES = 256 << 10;

    /** Bytes that may count for longer than they wait, without ever stopping the stream. */
    private static final int SLACK_BYTES = 64 << 10;

    private final int maxWaitingBytes;
    private long waitingBytes;
    private boolean stopped;

    ProduceFlowControl(int maxWaitingBytes) {
        this.maxWaitingBytes = maxWaitingBytes;
    }

    /** Called when a request has arrived. */
    void received(long bytes) {
        waitingBytes += bytes;
    }

    /** Called for a request that no log will get. */
    void dropped(WriteRequest request) {
        request.loan().end();
        released(request.heapBytes());
    }

    /** Called when a request has been written, refused by its log, or forwarded. */
    void released(long bytes) {
        waitingBytes -= bytes;
    }

    /** Returns whether so little waits that its release can be put off. */
    boolean hasSlack() {
        return waitingBytes <= Math.min(SLACK_BYTES, maxWaitingBytes / 4);
    }

    /** Accepts no further requests. */
    void stop() {
        stopped = true;
    }

    boolean acceptsMore(boolean memoryIsScarce) {
        return !stopped
                && waitingBytes < maxWaitingBytes
                && (!memoryIsScarce || waitingBytes < SCARCE_BYTES);
    }

    long waitingBytes() {
        return waitingBytes;
    }
}
