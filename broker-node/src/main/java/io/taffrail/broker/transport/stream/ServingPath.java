// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

/** Ways to bring entries from the log to the transport. The bytes on the wire are the same. */
public enum ServingPath {
    /** Reads into the heap, and gRPC copies from there. Works with every transport. */
    COPIED,
    /**
     * Reads into a pooled direct buffer, which gRPC sends without a copy. This needs a fifth less
     * CPU time than {@link #COPIED}. Mapping the file for each response costs more than the read.
     */
    INJECTED
}
