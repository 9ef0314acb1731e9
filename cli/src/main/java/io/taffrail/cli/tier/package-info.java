// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail tier}, which lists, verifies and removes the topics in an object
 * store. It needs no cluster, and works through {@code tier-store}.
 */
package io.taffrail.cli.tier;
