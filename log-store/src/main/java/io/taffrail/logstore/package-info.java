// SPDX-License-Identifier: Apache-2.0
/**
 * Log of one partition on one replica's disk. Start with {@link io.taffrail.logstore.PartitionLog}.
 * {@code docs/internals/format.md} describes the files of a log.
 */
package io.taffrail.logstore;
