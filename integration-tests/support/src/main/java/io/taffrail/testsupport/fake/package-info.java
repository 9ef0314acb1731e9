// SPDX-License-Identifier: Apache-2.0
/**
 * Cluster whose brokers keep their partitions in memory. Clients reach each broker through real
 * gRPC on its own port. Tests move leaders, stop brokers and set the faults of a broker in {@link
 * io.taffrail.testsupport.fake.Misdeeds}.
 */
package io.taffrail.testsupport.fake;
