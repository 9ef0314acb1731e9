/**
 * Recovery points of the whole cluster, and the fetching of their records after a restore. The
 * rules B1 to B20 are in {@code docs/internals/backup-rules.md}.
 *
 * <p>One broker takes the points: {@link io.taffrail.broker.backups.take.BackupRunner} decides
 * when, and {@link io.taffrail.broker.backups.take.RecoveryPointAttempt} takes one. It calls the
 * {@link io.taffrail.broker.backups.take.BackupMethods} of all leaders, which copy their logs as
 * {@link io.taffrail.broker.backups.take.BackupPlan} decides. {@link
 * io.taffrail.broker.backups.restore.LogRestoreScheduler} is the way back.
 */
package io.taffrail.broker.backups.take;
