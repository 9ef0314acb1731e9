// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.ConfirmedShare;

/** Records that a transaction has committed in one partition. */
public record TransactionPart(int number, PartitionId partition, ConfirmedShare records) {}
