// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps the journal of a data directory (P25): one fsync makes the small appends of
 * all logs durable. Appends still go to their segments, and only segments are read and replicated.
 * The journal holds copies, which only the replay after a crash reads.
 *
 * <p>This is what a crash leaves at each kind of write:
 *
 * <ul>
 *   <li><b>round</b>: Some of its blocks. None of its records was acknowledged. The replay ends at
 *       the first block that is missing. A round begins in a page of its own, so it cannot harm the
 *       rounds before it.
 *   <li><b>growth</b>: The file grows by more than its round needs. {@code journal-start} gets the
 *       size after the fsync and before the acknowledgement.
 *   <li><b>checkpoint</b>: The segments are forced before {@code journal-start} moves, and that
 *       file is durable before a block is overwritten.
 *   <li><b>replay</b>: Some bytes are back in their segments. The journal is unchanged until all of
 *       them are forced, so the next replay writes the same bytes again.
 *   <li><b>emptying</b>: {@code journal-start} moves beyond the numbers of all blocks, and then the
 *       file is truncated.
 * </ul>
 */
package io.taffrail.logstore.journal;
