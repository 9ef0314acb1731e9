// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.task;

import io.taffrail.broker.group.PartitionId;

/** Name of one delivery of a record. */
public record TaskId(PartitionId partition, long offset, Grant grant) {}
