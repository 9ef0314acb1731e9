// SPDX-License-Identifier: Apache-2.0
/**
 * This package reads uploaded records, through memory that all readers share (S10). No call waits
 * for the store: one that lacks something starts its download, and throws a {@link
 * io.taffrail.tier.read.NotLoadedException}.
 *
 * <p>{@code TieredLogReader} reads and searches by time. {@code TierCache} holds the downloaded
 * chunks, footers and pages, with a lock for each kind that is never held during a request.
 */
package io.taffrail.tier.read;
