// SPDX-License-Identifier: Apache-2.0
/**
 * This package runs the leadership of one partition in one leader epoch: appends and the requests
 * that wait for their commit, the subscriptions of followers, and moves of the log start. {@code
 * LeaderReplica} is the entry, and carries out what {@code replication.decide} decides.
 *
 * <p>{@code LeaderEpoch} and {@code LeaderProgress} hold the epoch, the ISR and the high watermark.
 * The lock is in {@code LeaderProgress}, and is held only to compute. Nothing changes after the end
 * of the epoch.
 */
package io.taffrail.broker.replication.leader;
