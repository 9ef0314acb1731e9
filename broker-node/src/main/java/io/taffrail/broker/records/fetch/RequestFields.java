// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.model.RefusedException;

/** Checks of fields in requests. In proto3, 0 means that a field is missing. */
final class RequestFields {
    private RequestFields() {}

    /** Returns the value, or refuses the request if it is negative. */
    static long requireNotNegative(String field, long value) throws RefusedException {
        if (value < 0) {
            throw RefusedException.invalidArgument(field, "must not be negative, but is " + value);
        }
        return value;
    }

    /** Returns the value, or the default if the field is missing. Refuses negative values. */
    static int orDefault(String field, int value, int defaultValue) throws RefusedException {
        requireNotNegative(field, value);
        return value == 0 ? defaultValue : value;
    }

    /** Refuses the value of an enum that a later version has added. */
    static void requireKnown(String field, int value, int highest) throws RefusedException {
        if (value < 0 || value > highest) {
            throw RefusedException.invalidArgument(
                    field, "this broker does not know the value " + value);
        }
    }
}
