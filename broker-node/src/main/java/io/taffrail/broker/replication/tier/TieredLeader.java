// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.logstore.transaction.Visibility;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Lets tiered storage ask a partition's leader how far its log is committed, and tell it when the
 * start of the log may have moved. Thread-safe. No method blocks.
 */
public interface TieredLeader {
    /** Returns what readers of committed records may see, or empty while that is not known. */
    Optional<Visibility> visibility();

    OptionalLong highWatermark();

    /** Called when the log start or the local start may have moved, or a manifest has arrived. */
    void onLogStartMoved();
}
