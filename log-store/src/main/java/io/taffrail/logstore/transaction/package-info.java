// SPDX-License-Identifier: Apache-2.0
/**
 * This package tracks the open and aborted transactions of one log. They follow from its entries
 * alone, so all replicas agree (T12). They are stored and recovered with the state of the
 * producers. Older aborted ranges are in a file beside their segment (T14).
 */
package io.taffrail.logstore.transaction;
