// SPDX-License-Identifier: Apache-2.0
/**
 * This package takes recovery points of the whole cluster, and deletes those that have expired. One
 * broker directs the work: {@code BackupRunner} decides when, and {@code RecoveryPointAttempt}
 * takes one point. It calls the {@code BackupMethods} of all leaders, which copy their logs as
 * {@code BackupPlan} decides. {@code TopicSeals} stops the commits of a topic before the last point
 * that precedes its deletion.
 */
package io.taffrail.broker.backups.take;
