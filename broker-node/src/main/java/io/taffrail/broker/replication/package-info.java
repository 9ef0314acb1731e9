// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of this broker's replicas. This package opens them and gives them their roles as
 * the metadata says ({@code ReplicaSupervisor}), runs the followers, and schedules retention,
 * compaction, scrubbing and repair. Other rooms reach replicas only through {@code api}. The
 * numbered rules are in {@code docs/internals/protocol.md}.
 *
 * <h2>Replication</h2>
 *
 * <ol>
 *   <li>The metadata names the leader and the leader epoch of each partition. {@code ReplicaRoles}
 *       gives each replica a role for this epoch: {@code LeaderReplica} or {@code FollowerReplica}.
 *       The role ends with the epoch, even if the next leader is the same.
 *   <li>A follower opens a subscription and sends the end of its log. The leader compares epochs
 *       ({@code LogDivergenceCheck}). It accepts, or answers where the logs diverge. The follower
 *       then truncates its log and asks again.
 *   <li>The leader sends new entries within the follower's credit. Acknowledgements carry the
 *       subscription's number, so those of an older subscription have no effect (P12).
 * </ol>
 *
 * <p>{@code FollowerReads} is a follower as readers see it (P27).
 *
 * <h2>Damage</h2>
 *
 * <p>Reads and the {@code LogScrubber} report the damage that they meet. A replica that is damaged,
 * lost or suspect reports itself. It deletes data only when the metadata shows that no one relies
 * on it ({@code ReplicaRepair}, P19). The leader refills it, and it withdraws its report. Until
 * then it keeps its former entries, for offsets at which the leader is damaged too ({@code
 * KeptEntries}).
 *
 * <p>A replica that has committed records which its leader lacks keeps them and reports that. The
 * leader then hands over its leadership ({@code ContradictionWatch}, I6). If no replica is sound,
 * the metadata shows a possible loss until an operator accepts it (I10). The leader then removes
 * the damage in a new epoch ({@code LeaderSalvage}).
 *
 * <h2>Threads and locks</h2>
 *
 * <ul>
 *   <li>{@code ReplicaMap} and {@code ReplicaRoles} belong to the metadata thread. Their {@code
 *       MetadataDiskTasks} run on a pool.
 *   <li>A role ends at once, and the next one begins after its last write ({@code RoleFence}). The
 *       metadata thread waits for that and for the other disk tasks until none has finished for a
 *       second. Then it publishes the image, and completes the late replicas afterwards. It waits
 *       without a limit only for the first image and to store a higher feature level.
 *   <li>The leaders that need the timer are in a concurrent queue in {@code ReplicaRoles}. An idle
 *       leader is not in it until its next event ({@code LeaderReplica.tick}).
 *   <li>{@code FollowerReplica} changes its log under the replica's lock.
 *   <li>{@code ReplicaHealth} has its own lock, which comes after the log's and is never held
 *       during I/O.
 *   <li>{@code MaintenanceQueues} has a {@code MaintenanceQueue} of replicas for each task. Each
 *       has a lock, which is never held during a visit.
 *   <li>{@code ReplicaCompaction} visits the logs on a thread of its own. The comment of {@code
 *       logstore.compaction} has the steps.
 * </ul>
 */
package io.taffrail.broker.replication;
