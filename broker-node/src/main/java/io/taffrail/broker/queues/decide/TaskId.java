// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.PartitionId;

/** Name of one delivery of a record. */
public record TaskId(PartitionId partition, long offset, TaskGrant grant) {}
