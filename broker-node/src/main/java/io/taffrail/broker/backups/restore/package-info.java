// SPDX-License-Identifier: Apache-2.0
/**
 * This package brings data back from the object store. It restores a whole cluster or a deleted
 * topic from a recovery point, with its groups, queues and access rules, and a tiered topic from
 * its manifests ({@code TierRestoreMethod}). {@code RecoveryPointMethods} serves the calls of
 * operators, and {@code LogRestoreScheduler} fills the restored logs.
 */
package io.taffrail.broker.backups.restore;
