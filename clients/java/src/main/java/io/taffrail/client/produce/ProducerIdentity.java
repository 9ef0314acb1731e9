// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

/**
 * Identity of an idempotent producer in a partition (KIP-98, P23).
 *
 * @param id 0 for a producer without identity, whose duplicates are not recognised
 * @param epoch number that rises with each new identity; a partition rejects epochs older than the
 *     newest that it has seen
 */
record ProducerIdentity(long id, int epoch) {
    static final ProducerIdentity NONE = new ProducerIdentity(0, 0);
}
