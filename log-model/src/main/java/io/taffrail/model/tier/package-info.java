// SPDX-License-Identifier: Apache-2.0
/**
 * Metadata of tiered topics: their places in the store, and one pointer for each partition. The
 * rules S1 to S16 are in {@code docs/internals/tier-rules.md}.
 */
package io.taffrail.model.tier;
