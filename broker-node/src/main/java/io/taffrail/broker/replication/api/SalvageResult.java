// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.logstore.LogSalvage;
import java.util.List;
import java.util.Optional;

/**
 * Result of a leader's attempt to remove the damage from its log.
 *
 * @param failure reason why the log is still damaged, with the remedy
 */
public record SalvageResult(
        int leaderEpoch, List<LogSalvage.Loss> losses, Optional<String> failure) {}
