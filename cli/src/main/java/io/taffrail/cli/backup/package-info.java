// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail backup} and {@code taffrail cluster restore}, which list, take,
 * verify, delete and restore recovery points.
 */
package io.taffrail.cli.backup;
