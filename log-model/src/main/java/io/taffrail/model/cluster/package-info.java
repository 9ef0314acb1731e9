// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines the metadata of the cluster as immutable values. The controllers decide on
 * it, and every broker follows it. A {@link MetadataImage} is the state at one position of the
 * controllers' log. A {@link MetadataChange} has the new state of one item. Applying the changes in
 * order creates the same image on every node.
 */
package io.taffrail.model.cluster;
