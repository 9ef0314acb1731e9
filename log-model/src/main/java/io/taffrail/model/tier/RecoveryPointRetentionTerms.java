// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

/**
 * Holds the values that are stored with a recovery point and decide how long it is kept (B18).
 *
 * @param retentionMs the retention that the brokers had when it was taken
 * @param runMs time for which the cluster had run then. Only differences between points count, and
 *     a point without terms before it counts as 0
 * @param isRequested whether a client has asked for the point, which is then not thinned out
 */
public record RecoveryPointRetentionTerms(long retentionMs, long runMs, boolean isRequested) {}
