// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;

/**
 * Spreads the consumers of a client over its connections for fetching, so that one that catches up
 * does not delay one at the end of the log. A new consumer gets the connection with the fewest
 * others. Thread-safe.
 */
public final class FetchConnectionBalancer {
    private final Multiset<ConnectionPurpose> consumers =
            EnumMultiset.create(ConnectionPurpose.class);

    /** Returns the lane with the fewest consumers, and counts one more. */
    public synchronized ConnectionPurpose enter() {
        ConnectionPurpose lane =
                Collections.min(
                        EnumSet.range(ConnectionPurpose.FETCH, ConnectionPurpose.FETCH_4),
                        Comparator.comparingInt(consumers::count));
        consumers.add(lane);
        return lane;
    }

    /** Called when a consumer of the lane is closed. */
    public synchronized void leave(ConnectionPurpose lane) {
        consumers.remove(lane);
    }
}
