// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

/** Reactions of a {@link Processor} to a record whose handler keeps failing. */
public enum OnFailure {
    /** Keep trying, without a limit of attempts. */
    RETRY,
    /** End the processor with the handler's exception. The record is not committed. */
    STOP,
    /** Store the record in the dead-letter topic, and continue. */
    DEAD_LETTER,
    /** Log the record's offset, and continue. */
    SKIP
}
