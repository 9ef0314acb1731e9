// SPDX-License-Identifier: Apache-2.0
/** {@code taffrail transaction}: commands for transactions and their writers. */
package io.taffrail.cli.transaction;
