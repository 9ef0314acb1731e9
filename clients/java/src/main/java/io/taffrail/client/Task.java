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
     * for futures that it starts. After an exception, the queue repeats the task, unless that is a
     * {@link RejectException}.
     *
     * <p>Its thread is interrupted when the queue takes the task away, as after its timeout. The
     * handler should throw then, and the worker continues.
     */
    @FunctionalInterface
    public interface Handler {
        void handle(Task task) throws Exception;
    }
}
