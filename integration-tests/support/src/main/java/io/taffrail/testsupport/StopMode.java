// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

/** Moments of an operation at which the power can go off. */
public enum StopMode {
    /** The operation changes nothing. */
    BEFORE,
    /** The operation is complete, but its caller gets an exception. */
    AFTER,
    /**
     * Half of a write's bytes are written. Of the changes that a force or a directory sync covers,
     * half become durable. Atomic operations change nothing.
     */
    HALFWAY,
}
