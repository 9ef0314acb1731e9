// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the file system of the store: an interface, its {@code java.nio} implementation,
 * and the rules of durability. {@code integration-tests/support} has a simulated disk that loses,
 * tears and flips data that was not forced.
 *
 * <p>The store assumes this of a disk and its file system, and nothing more:
 *
 * <ul>
 *   <li>Written bytes are durable once {@link io.taffrail.logstore.files.LogFile#force} has
 *       returned. Until then a power failure may keep, drop or tear each sector (512 bytes)
 *       separately, in any order.
 *   <li>{@code force} also makes the size of the file durable. A file that grew and was not forced
 *       may come back shorter, or with zeros instead of bytes.
 *   <li>A directory entry (created, renamed or deleted) is durable once {@link
 *       io.taffrail.logstore.files.FileSystem#syncDirectory} has returned. Until then a power
 *       failure may undo the change. Forcing a file does not make its name durable.
 *   <li>A rename replaces its target atomically. After a power failure the name leads to the old
 *       file or to the new one.
 *   <li>A failed force says nothing about what is on disk. A second one that succeeds says no more,
 *       because the kernel may have dropped the dirty pages. So a failed force is never retried.
 *   <li>A crash of the process alone loses nothing that {@code write} has accepted.
 * </ul>
 */
package io.taffrail.logstore.files;
