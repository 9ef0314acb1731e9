// SPDX-License-Identifier: Apache-2.0
/**
 * This package reads a log's files without opening the log, for tools that show and verify a log.
 * The log may be damaged, on a read-only disk, or in use by another process. This package opens no
 * file for writing and recovers nothing. {@link io.taffrail.logstore.recovery} does that.
 */
package io.taffrail.logstore.inspect;
