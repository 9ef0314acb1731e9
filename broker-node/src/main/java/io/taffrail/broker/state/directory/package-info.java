// SPDX-License-Identifier: Apache-2.0
/**
 * This package owns the data directory: its identity, lock and format, what a broker must remember
 * from one start to the next, and the logs that it has set aside.
 *
 * <p>What a crash leaves, for each kind of write:
 *
 * <ul>
 *   <li><b>Formatting:</b> {@code node.properties} is written last. A directory without it that
 *       holds nothing but what formatting leaves is formatted again. It gets another directory id,
 *       because the first one was never used.
 *   <li><b>{@code node.properties}, {@code broker-state}:</b> replaced as a whole, so that either
 *       the old or the new content is there.
 *   <li><b>Setting a log aside, or putting it back:</b> one rename, after which the directory is
 *       forced.
 *   <li><b>Deleting a stray:</b> it is renamed first, so that half a log never comes back. The next
 *       start deletes what is left of it.
 * </ul>
 */
package io.taffrail.broker.state.directory;
