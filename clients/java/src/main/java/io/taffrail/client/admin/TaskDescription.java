// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Instant;
import java.util.Optional;

/**
 * Job of a work queue.
 *
 * @param attempts attempts so far, including the one that runs
 * @param due time for which it waits
 * @param lastError reason for its last failure, or an empty text
 * @param worker name of the worker that holds it, or an empty text
 * @param letter place of its dead letter, if it is one or was redriven from one
 * @param keyText beginning of its key, for people. Empty in a list of unfinished jobs
 */
public record TaskDescription(
        TaskName name,
        TaskState state,
        int attempts,
        Optional<Instant> due,
        String lastError,
        String worker,
        Optional<TaskName> letter,
        String keyText) {}
