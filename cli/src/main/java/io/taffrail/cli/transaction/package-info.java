// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail transaction}, which lists, describes and aborts transactions.
 */
package io.taffrail.cli.transaction;
