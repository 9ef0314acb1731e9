// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

/**
 * Names the kinds of traffic between a client and a broker. Each kind has its own connection, so
 * that none waits for another.
 */
public enum ConnectionPurpose {
    /** Metadata, admin calls, producers' identities. */
    CONTROL,
    /** Records from producers. */
    PRODUCE,
    /**
     * Records for consumers. There are several lanes, so that a consumer that catches up does not
     * delay one at the tail.
     */
    FETCH,
    FETCH_2,
    FETCH_3,
    FETCH_4
}
