// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

/**
 * Entry as one replica stores it.
 *
 * @param endOffset offset after the last record
 * @param crc32c checksum of all bytes of the entry
 */
record StoredEntry(long baseOffset, long endOffset, int leaderEpoch, int bytes, long crc32c) {}
