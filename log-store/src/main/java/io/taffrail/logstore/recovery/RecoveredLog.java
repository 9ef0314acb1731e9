// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.producer.ProducerStates;
import io.taffrail.logstore.segment.Segment;
import java.util.List;

/**
 * Log after recovery. Everything that was kept is durable.
 *
 * @param segments at least one segment, by base offset; the last one is active
 * @param fsyncedEnd contents of the file {@code fsynced-end}
 */
public record RecoveredLog(
        List<Segment> segments,
        LeaderEpochs epochs,
        ProducerStates producers,
        LogCheckpointFile checkpoint,
        FsyncedEnd fsyncedEnd,
        RecoveryReport report) {}
