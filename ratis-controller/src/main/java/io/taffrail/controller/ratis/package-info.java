// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the controllers' log of commands with Ratis: the state machine, its
 * snapshots, and the checks before it starts. Only this package imports Ratis. It encodes and
 * stores commands ({@code CommandTable}), and {@code controller.decide} decides them.
 *
 * <p>Ratis has these traps:
 *
 * <ul>
 *   <li>A decision must not throw, because an exception would stop every controller.
 *   <li>A Raft peer is named {@code <node id>-<directory id>}, so that a node with an empty disk is
 *       a new peer.
 *   <li>{@code RaftDirectory} refuses damaged, missing or foreign files before Ratis starts,
 *       because Ratis would format the directory.
 *   <li>{@code RaftSettings} explains each setting that differs from Ratis's default. With one of
 *       the defaults, a follower acknowledges entries that it does not have ({@code FollowerTest}).
 *   <li>Ratis takes the members even from a late or refused snapshot. {@code SnapshotMemberFilter}
 *       prevents that.
 *   <li>Snapshots have their own checksum. So Ratis's {@code .md5} files are written again if they
 *       are damaged ({@code SnapshotDigests}).
 * </ul>
 *
 * <p>A cluster of 1.0 or older is migrated by the first command of its active controller. The
 * broker's {@code MigrationCheck} refuses a start beside older nodes, and {@code FormatFence} keeps
 * that command from them (P31).
 */
package io.taffrail.controller.ratis;
