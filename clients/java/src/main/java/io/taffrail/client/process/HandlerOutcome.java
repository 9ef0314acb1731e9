// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import java.time.Duration;

/**
 * Says what follows from one call of a processor's handler: its records are finished, they need
 * another call, or the processor must end.
 */
sealed interface HandlerOutcome {
    HandlerOutcome FINISHED = new Finished();

    /** The records may be committed. */
    record Finished() implements HandlerOutcome {}

    /**
     * The records need another call.
     *
     * @param failures number of failed attempts so far
     * @param alone whether each record needs a call of its own
     */
    record Again(Duration delay, long failures, boolean alone) implements HandlerOutcome {}

    /** The processor must end. */
    record Fatal(Throwable why) implements HandlerOutcome {}
}
