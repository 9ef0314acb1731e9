// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import java.time.Duration;

/**
 * Uploads of a partition, as its leader knows them.
 *
 * @param pendingBytes approximate size of the log from the uploaded end on
 * @param lag time since the oldest segment that waits for its upload was closed
 */
public record UploadProgress(
        long localStartOffset,
        long uploadedEndOffset,
        long remoteBytes,
        long pendingBytes,
        Duration lag) {}
