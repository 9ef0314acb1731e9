// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail produce} and {@code taffrail consume}, which turn lines into
 * records, and records into lines.
 */
package io.taffrail.cli.records;
