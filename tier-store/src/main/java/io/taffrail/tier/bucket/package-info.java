// SPDX-License-Identifier: Apache-2.0
/**
 * This package reads the contents of a store, with every byte checked: the objects of one
 * partition, and the topics of a whole store. Needs no cluster.
 */
package io.taffrail.tier.bucket;
