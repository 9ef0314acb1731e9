// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.failover;

import java.time.Duration;

/**
 * Result of one run of a scenario.
 *
 * @param gap longest time that a partition was unavailable
 * @param failedRecords number of records that the producer could not deliver
 */
record Outcome(Duration gap, int failedRecords) {}
