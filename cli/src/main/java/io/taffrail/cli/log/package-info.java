// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail log}, which reads, verifies and appends to a log on disk. It
 * needs no server, and uses only the files, through {@code log-store}.
 */
package io.taffrail.cli.log;
