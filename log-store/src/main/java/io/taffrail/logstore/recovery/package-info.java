// SPDX-License-Identifier: Apache-2.0
/**
 * This package opens a log after a clean stop or a crash, and reports what it found. {@link
 * io.taffrail.logstore.files} lists what is assumed of disks. This is what a crash leaves at each
 * kind of write:
 *
 * <ul>
 *   <li><b>append</b>: Before the write, nothing. During the write, or between the write and the
 *       fsync, the end of the last segment may be short, torn or zeros. Recovery truncates it if it
 *       lies above everything that is known to be durable, and has an unwritten sector or no valid
 *       entry after it (P17). After the fsync, the entries are there.
 *   <li><b>roll</b>: The name of the new segment may be missing. Then nothing in it was
 *       acknowledged, because a flush forces the directory before it reports success. Or the end of
 *       the old segment is torn while the new one has entries. Then both lie above what is known to
 *       be durable, the new segment does not continue the old one, and recovery deletes it (P20).
 *       Indexes and producer snapshots may be missing or torn. Their checksums show this, and
 *       recovery rebuilds them. The next round of fsync forces them with the old segment.
 *   <li><b>small files</b> ({@code checkpoint}, {@code leader-epochs}): the old contents or the new
 *       ones, complete.
 *   <li><b>truncation</b>: First, the claims about what is durable are lowered, durably. Then whole
 *       segments are deleted, the last one first. Then the remaining file is truncated. After a
 *       crash in between, the log is too long. The replica notices that when it compares its log
 *       with the leader's again.
 *   <li><b>retention</b>: The log start is durable before a segment is deleted. Recovery deletes
 *       the segments that are left.
 *   <li><b>compaction</b>: A rewritten segment replaces its original by one rename; see {@link
 *       io.taffrail.logstore.compaction}.
 *   <li><b>the file {@code fsynced-end}</b>: Rounds of fsync write it, and only checkpoints force
 *       it. It has two slots, written in turn, each with its own checksum. After a power failure it
 *       may claim less than is true, but never more. The exception is its high watermark: with
 *       {@code flush=os} it may lie above the log end, and recovery lowers it.
 * </ul>
 */
package io.taffrail.logstore.recovery;
