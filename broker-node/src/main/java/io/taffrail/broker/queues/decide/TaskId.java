// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.coordinator.state.PartitionId;

/**
 * Identifies one delivery of a record to a worker: the record's partition and offset, and the grant
 * that tells this delivery from others of the same record.
 */
public record TaskId(PartitionId partition, long offset, TaskGrant grant) {}
