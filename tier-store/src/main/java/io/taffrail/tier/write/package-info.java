// SPDX-License-Identifier: Apache-2.0
/**
 * This package makes a leader's changes in a store: data objects, manifests and deletions. None of
 * them counts before the controllers have committed its manifest (S2).
 */
package io.taffrail.tier.write;
