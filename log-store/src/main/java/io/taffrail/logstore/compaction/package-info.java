// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the parts of compaction (P22) that do not depend on the state of a log:
 * superseded records, the ages of tombstones, the choice of segments to write, and their
 * replacement. The other parts are in {@code logstore}. Compaction works like this:
 *
 * <ol>
 *   <li>The broker visits the logs on one thread. {@code CompactionSchedule} decides whether a
 *       log's new segments are worth a pass.
 *   <li>{@code CompactionKeyScan} reads their keys. {@code CompactionPass} then reads the whole log
 *       through a {@code CompactionFilter}, and {@code RewritePlan} chooses the segments to write.
 *   <li>Each {@code CompactedCopy} is written without the log's lock. Only the {@code
 *       CompactionSwap} holds it.
 *   <li>When every replica has done the same, the tombstones begin to age ({@code TombstoneAges}).
 *       A later pass over their segments removes them.
 * </ol>
 *
 * <p>Segments are replaced in steps, so that a crash does no harm:
 *
 * <ol>
 *   <li>The new segment is written to a file with the suffix {@code .compacted} and forced.
 *   <li>The file {@code compaction-swap} lists the segments to replace. It is durable before the
 *       next step.
 *   <li>The new file is renamed to the first original. The other originals are deleted, and then
 *       {@code compaction-swap}.
 * </ol>
 *
 * <p>The next opening sees where a crash happened. If both files exist, nothing was replaced, and
 * both are deleted. If only {@code compaction-swap} exists, the rename has happened, and the other
 * originals are deleted. If only the {@code .compacted} file exists, it is a leftover and is
 * deleted.
 */
package io.taffrail.logstore.compaction;
