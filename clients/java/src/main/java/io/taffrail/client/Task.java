// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

/**
 * One attempt at a record of a work queue.
 *
 * @param attempt number of this attempt, from 1
 */
public record Task(ConsumerRecord record, int attempt) {
    /**
     * Code of the application that does one task. The task is done when it returns, so it must wait
     * for futures that it starts, except those of this client's producers. After an exception, the
     * queue repeats the task, unless that is a {@link RejectException}.
     *
     * <p>Its thread is interrupted when the queue takes the task away, as after its timeout, and
     * when the worker has reached no broker for 10 s. The attempt has failed then, even if the
     * handler returns, and the worker continues. The interrupt closes an NIO channel that the
     * handler is using, even one that other tasks share. Until that handler ends, the worker cannot
     * tell further interrupts of its thread from its own, so only {@link TaffrailClient#close} is
     * sure to stop a worker with a concurrency of 1.
     */
    @FunctionalInterface
    public interface Handler {
        void handle(Task task) throws Exception;
    }
}
