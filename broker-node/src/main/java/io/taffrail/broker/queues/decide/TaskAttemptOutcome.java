// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import java.util.OptionalLong;

/** Represents the result of one attempt at a task, as its worker reports it. */
public sealed interface TaskAttemptOutcome {
    record Done() implements TaskAttemptOutcome {}

    /**
     * The attempt has failed.
     *
     * @param delayMs pause before the next attempt, instead of the queue's back-off
     */
    record Retry(String error, OptionalLong delayMs) implements TaskAttemptOutcome {}

    /**
     * The record is not at fault, so the attempt does not count. The next one waits as after a
     * retry.
     */
    record Postpone(String cause, OptionalLong delayMs) implements TaskAttemptOutcome {}

    /** No attempt can succeed, so the task becomes a dead letter. */
    record Reject(String error) implements TaskAttemptOutcome {}

    /** The worker has not begun, so the attempt does not count. */
    record Release() implements TaskAttemptOutcome {}
}
