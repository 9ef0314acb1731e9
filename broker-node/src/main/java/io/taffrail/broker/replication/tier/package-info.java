// SPDX-License-Identifier: Apache-2.0
/**
 * This package moves the closed segments of tiered partitions to the object store. {@code
 * TieredPartitionDecisions} decides what to upload and delete, {@code TierLeadership} acts, and
 * {@code ReplicaTier} serves readers. The objects are read and written by the module {@code
 * tier-store}. The rules are in {@code docs/internals/tier-rules.md}.
 *
 * <ol>
 *   <li>{@code TierUploader} stores closed segments ({@code SegmentUpload}) and then a manifest
 *       ({@code ManifestUpdate}), and continues both after a failure.
 *   <li>{@code TierCommitSender} proposes the pointer to the manifest, with the log starts that
 *       retention asks for. The controllers check the leader epoch and the previous manifest
 *       ({@code TierDecision}).
 *   <li>When the metadata shows the commit, the leader deletes local segments, and the followers do
 *       the same. {@code TierCleanup} deletes the objects that are no longer needed.
 *   <li>Below the local start, {@code LocalLog} reads a {@code TieredLogReader}. If a chunk is not
 *       in the {@code TierCache}, the read ends with {@code ReadOutcome.Downloading}, and the slot
 *       reads again later.
 * </ol>
 *
 * <p>There is one {@code TierLeadership} for each leader epoch, and it belongs to the timer's
 * thread. One task at a time waits for the store, on a pool ({@code TierTaskRunner}).
 */
package io.taffrail.broker.replication.tier;
