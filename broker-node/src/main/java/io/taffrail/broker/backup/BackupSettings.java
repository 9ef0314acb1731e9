// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backup;

import java.time.Duration;
import java.util.Optional;

/**
 * Schedule of backups.
 *
 * @param interval time between two recovery points; empty if backups are off
 * @param retention time for which a point is kept
 */
public record BackupSettings(Optional<Duration> interval, Duration retention) {}
