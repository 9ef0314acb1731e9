// SPDX-License-Identifier: Apache-2.0
/**
 * These tests share one cluster of three real nodes, because starting it takes longer than most of
 * them.
 */
package io.taffrail.cluster.shared;
