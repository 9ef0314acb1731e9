// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.ConfirmedShare;

/** Describes the records that one transaction has committed in one partition. */
public record TransactionPart(int number, PartitionId partition, ConfirmedShare records) {}
