// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

import io.taffrail.broker.backups.take.BackupSettings;
import io.taffrail.tier.store.StoreSettings;
import java.time.Duration;

/**
 * Settings of tiered storage, which moves segments to an object store, and of the backups in the
 * same object store.
 *
 * @param cacheBytes maximum heap for the parts of objects that readers share (S10)
 * @param sweepInterval time between two listings of a partition's objects (S6)
 */
public record TierConfig(
        StoreSettings store, long cacheBytes, Duration sweepInterval, BackupSettings backups) {}
