// SPDX-License-Identifier: Apache-2.0
/** Tests of tiered storage on real nodes, and the helpers that they share with its benchmark. */
package io.taffrail.cluster.tier;
