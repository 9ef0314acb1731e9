// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.rpc.Status;
import java.util.function.Consumer;
import java.util.function.Function;

/** Result of a forwarded request. */
public sealed interface ForwardOutcome<T> {
    record Answered<T>(T answer) implements ForwardOutcome<T> {}

    /**
     * The leader refused the request or could not be reached. The status can be sent to the client
     * unchanged.
     */
    record Failed<T>(Status why) implements ForwardOutcome<T> {}

    /** Returns the result of the function for this case. */
    default <R> R match(Function<T, R> ifAnswered, Function<Status, R> ifFailed) {
        return this instanceof Answered<T> answered
                ? ifAnswered.apply(answered.answer())
                : ifFailed.apply(((Failed<T>) this).why());
    }

    /** Runs the action for this case. */
    default void handle(Consumer<T> ifAnswered, Consumer<Status> ifFailed) {
        if (this instanceof Answered<T> answered) {
            ifAnswered.accept(answered.answer());
        } else {
            ifFailed.accept(((Failed<T>) this).why());
        }
    }
}
