// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines the metadata of tiered topics and backups: where a topic lies in the object
 * store, the pointer to each partition's manifest, and the recovery points. The rules are in {@code
 * docs/internals/tier-rules.md} and {@code docs/internals/backup-rules.md}.
 */
package io.taffrail.model.tier;
