// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.Demand;
import io.taffrail.model.RefusedException;

/** Reader of one replica for a {@link RoutedFetchSlot}. On the stream's thread. */
interface SlotSource {
    /**
     * Adds credit.
     *
     * @throws RefusedException if the credit is negative
     */
    void grant(Demand demand) throws RefusedException;

    /**
     * Returns whether the disk or the other broker keeps the reader waiting. Only valid for a
     * follower.
     */
    boolean isStalled(long nowNanos);

    /** Stops reading. No response follows. */
    void release();
}
