// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of backups and restores. This package assembles the feature ({@code
 * BrokerBackups}) and reports its health. {@code take} makes recovery points, {@code restore}
 * brings them back, and {@code store} checks the object store. The objects themselves are read and
 * written by {@code tier.backup}. The rules, whose numbers begin with B, are in {@code
 * docs/internals/backup-rules.md}.
 *
 * <ol>
 *   <li>{@code BackupRunner} starts a {@code RecoveryPointAttempt} at one broker. It calls the
 *       {@code BackupMethods} of all leaders, whose {@code CommitHold} stops their high watermarks
 *       for a round trip.
 *   <li>Each broker's {@code BackupUpload} stores the entries below them, except the pieces of
 *       earlier points that {@code BackupPlan} reuses. The attempt stores the index, and the
 *       controllers commit it ({@code BackupDecision}).
 *   <li>For a restore, {@code RecoveryPointSearch} finds and checks the point, and {@code
 *       RecoveryPointRestorePlan} turns it into commands. The controllers create the topics ({@code
 *       PointRestoreDecision}).
 *   <li>Each replica waits in {@code ReplicaRestores} while the {@code LogRestoreScheduler}
 *       downloads its pieces, and then takes its role.
 * </ol>
 *
 * <p>The state of {@code BackupRunner}, {@code BackupUpload} and {@code LogRestoreScheduler}
 * belongs to the timer's thread. Pools wait for the store and the disk.
 */
package io.taffrail.broker.backups;
