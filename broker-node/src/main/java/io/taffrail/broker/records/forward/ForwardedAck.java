// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.taffrail.api.v1.ProduceAck;

/**
 * Acknowledgement of a forwarded append.
 *
 * @param leaderEpoch epoch of the leader that appended the records
 */
public record ForwardedAck(ProduceAck ack, int leaderEpoch) {}
