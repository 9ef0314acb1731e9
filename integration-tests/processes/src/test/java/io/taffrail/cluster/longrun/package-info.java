// SPDX-License-Identifier: Apache-2.0
/**
 * This test runs all features at once on real nodes, through an upgrade and a long series of
 * faults.
 */
package io.taffrail.cluster.longrun;
