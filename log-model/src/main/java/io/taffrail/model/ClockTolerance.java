// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

/** Difference up to which a clock counts as right, so that brokers do not correct it (P16). */
public final class ClockTolerance {
    public static final long MS = 60_000;

    private ClockTolerance() {}
}
