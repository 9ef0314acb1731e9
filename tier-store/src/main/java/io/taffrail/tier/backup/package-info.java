// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps recovery points in a store: their keys, checked reads and writes, the choice
 * of one, and the search for holes. {@code docs/internals/backup-rules.md} has the rules.
 */
package io.taffrail.tier.backup;
