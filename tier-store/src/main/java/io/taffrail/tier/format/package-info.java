// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines the names and layouts of the objects in a store. The messages are in {@code
 * tier_objects.proto}.
 *
 * <pre>
 * stores/STORE                                      proof that this is the cluster's store (S13)
 * TIER/manifests/PARTITION/EPOCH-COUNTER.manifest   "TFTM", version, TierManifest, CRC-32C
 * TIER/data/PARTITION/EPOCH-COUNTER.page            TierPage
 * TIER/data/PARTITION/EPOCH-COUNTER.data            entries, snapshot of producers, TierFooter
 * </pre>
 *
 * Each reference has the checksum of what it names: pointer, manifest, page, footer, chunk (S12).
 * Manifests have a folder of their own, so that a restore need not list the data.
 */
package io.taffrail.tier.format;
