// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

/**
 * Rates per second that each of the matching principals may use on each broker. 0 means no limit.
 */
public record Quota(NamePattern principal, long bytesIn, long bytesOut, long requests) {
    public Quota {
        principal = principal.asPrincipal();
        if (bytesIn < 0 || bytesOut < 0 || requests < 0) {
            throw new IllegalArgumentException("the rates of a quota must not be negative");
        }
    }

    /** Returns the quota without limits. Setting it removes the quota of these principals. */
    public static Quota none(NamePattern principal) {
        return new Quota(principal, 0, 0, 0);
    }
}
