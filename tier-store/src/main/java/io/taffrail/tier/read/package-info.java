// SPDX-License-Identifier: Apache-2.0
/**
 * Reads of uploaded records, from memory that all readers share (S10). No call waits for the store:
 * one that lacks something starts its download, and throws a {@link
 * io.taffrail.tier.read.NotLoadedException}.
 */
package io.taffrail.tier.read;
