// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

/** Size of the caches and queues of this package that grow with callers. */
final class HeapPart {
    /** Limit for each of them. */
    static final long BYTES = Runtime.getRuntime().maxMemory() / 64;

    private HeapPart() {}
}
