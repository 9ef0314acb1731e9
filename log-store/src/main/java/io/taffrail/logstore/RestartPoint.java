// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.nio.ByteBuffer;

/**
 * Tells a replica with an empty log at which offset of the leader's log it begins to copy, and
 * gives it the producer state at that offset (P19, P23).
 *
 * @param offset base offset of the first entry with an offset at or above the log start
 * @param producers producer state as of {@code offset}, encoded by {@link
 *     io.taffrail.logstore.producer.ProducerSnapshot}
 * @param tombstoneHorizon offset below which the leader's log may lack tombstones (P22)
 */
public record RestartPoint(long offset, ByteBuffer producers, long tombstoneHorizon) {}
