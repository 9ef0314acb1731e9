// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

/**
 * Describes records of a partition that were uploaded, but that the object store no longer has.
 *
 * @param offsets number of offsets that are known to be lost. Without a manifest there may be more
 * @param message cause, and what a restore would give
 */
public record TierLoss(long offsets, String message) {}
