// SPDX-License-Identifier: Apache-2.0
/**
 * {@code taffrail tier}: commands for the topics in an object store, without a cluster. They work
 * through {@code tier-store}.
 */
package io.taffrail.cli.tier;
