// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;

/**
 * Part of a partition that is in the object store, as its leader reported it.
 *
 * @param localStartOffset first offset on the leader's disk. Earlier records are read from the
 *     store
 * @param uploadedEndOffset exclusive end of the records in the store; never below the log start
 * @param remoteBytes size of the records in the store
 * @param pendingBytes approximate size of the leader's log from {@code uploadedEndOffset} on
 * @param uploadLag time since the oldest segment that waits for its upload was closed; zero if none
 *     waits
 */
public record PartitionTier(
        long localStartOffset,
        long uploadedEndOffset,
        long remoteBytes,
        long pendingBytes,
        Duration uploadLag) {}
