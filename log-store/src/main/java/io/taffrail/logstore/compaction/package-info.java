// SPDX-License-Identifier: Apache-2.0
/**
 * Parts of compaction (P22) that do not depend on the state of a log: superseded records, the ages
 * of tombstones, the choice of segments to write, and the replacement of segments by rewritten
 * ones.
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
