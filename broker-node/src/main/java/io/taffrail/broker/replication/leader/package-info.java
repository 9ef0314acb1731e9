// SPDX-License-Identifier: Apache-2.0
/**
 * Leadership of one partition in one leader epoch: appends, the high watermark, the subscriptions
 * of followers, and moves of the log start. {@link LeaderReplica} is the entry, and carries out
 * what {@code broker.partition} decides.
 */
package io.taffrail.broker.replication.leader;
