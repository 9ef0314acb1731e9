// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import java.nio.file.Path;
import java.time.Duration;

/**
 * Settings of a node's local disk: the data directory, its reserve of free space, the journal, and
 * how often the logs are maintained. The object store has its settings in {@code TierConfig}.
 *
 * @param dataDirectory directory for all data of this node
 * @param reserveBytes free space on its disk below which appends are refused
 * @param journalBytes maximum size of the journal
 * @param retentionInterval time between checks of the age and size of logs
 * @param compactionInterval time between compactions of logs with cleanup.policy=compact
 * @param checkpointInterval time between writes of recovery points
 * @param scrubInterval time between verifications, each of a few MiB
 * @param replaceLostDisks on controllers: whether a broker that returns with an empty disk instead
 *     of its old one is filled again without an operator's decision (P2)
 */
public record StorageConfig(
        Path dataDirectory,
        long reserveBytes,
        long journalBytes,
        Duration retentionInterval,
        Duration compactionInterval,
        Duration checkpointInterval,
        Duration scrubInterval,
        boolean replaceLostDisks) {}
