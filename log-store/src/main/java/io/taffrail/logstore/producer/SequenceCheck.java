// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import io.taffrail.model.LogError;
import java.util.Optional;

/** Result of checking the sequence of a batch. */
public sealed interface SequenceCheck {
    /** The batch can be appended, because it is the next of its producer or has no producer id. */
    record Next() implements SequenceCheck {}

    /** The batch is the first of a new producer. It can be appended if there is room for one. */
    record First() implements SequenceCheck {}

    /**
     * The batch's sequences were used before, perhaps for other records. {@code stored} says where,
     * if a remembered batch has the same sequences.
     */
    record Duplicate(Optional<Stored> stored) implements SequenceCheck {}

    /** Place and time of a stored batch. */
    record Stored(long baseOffset, long lastOffset, long appendTimeMs) {}

    /**
     * The batch must be rejected.
     *
     * @param expectedSequence sequence that the next batch must have
     */
    record Refused(LogError error, int expectedSequence) implements SequenceCheck {}
}
