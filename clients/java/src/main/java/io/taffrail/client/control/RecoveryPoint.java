// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import java.time.Instant;

/**
 * Names one backup of a cluster, by the cluster's id and the backup's number. It is not the
 * recovery point of a log, which is an offset.
 *
 * @param time its instant, in whole seconds
 * @param takenOverBy id of the cluster that has replaced this one, or an empty text
 */
public record RecoveryPoint(String clusterId, long number, Instant time, String takenOverBy) {}
