// SPDX-License-Identifier: Apache-2.0
/**
 * This package describes the recovery of a cluster from the data directories of stopped nodes,
 * after the loss of a majority of its controllers or from a backup (P24): what each directory
 * holds, and what the operator must know about the result.
 */
package io.taffrail.model.recovery;
