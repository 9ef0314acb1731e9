// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogFailure;

/**
 * Exceptions that refuse an invalid request. They are unchecked, because handlers of calls cannot
 * throw checked exceptions.
 */
public final class InvalidArgument {
    private InvalidArgument() {}

    /**
     * Returns INVALID_ARGUMENT with a BadRequest.
     *
     * @param field path of the invalid field in the request
     * @param description what is wrong with it; short, because it is sent in a header
     */
    public static StatusRuntimeException of(String field, String description) {
        return StatusTranslator.toException(LogFailure.invalidArgument(field, description));
    }

    /** Throws if {@code value} is below {@code least} or above {@code most}. */
    public static void unlessWithin(long least, long value, long most, String field) {
        if (value < least || value > most) {
            throw of(field, "expected " + least + " to " + most + ", found " + value);
        }
    }
}
