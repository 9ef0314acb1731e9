// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the interfaces and values between the replicas and the rest of the broker.
 * Services use {@code PartitionLocator} and {@code PartitionLeader}, and nothing below them. The
 * package also has the parts that leaders and followers share.
 */
package io.taffrail.broker.replication.api;
