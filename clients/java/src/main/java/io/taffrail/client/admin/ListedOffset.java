// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.TaffrailException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Result of looking up an offset in one partition.
 *
 * @param offset offset that was found; empty if there is an error, or if no record has the
 *     requested timestamp or a later one
 * @param leaderEpoch leader epoch to pass to {@link io.taffrail.client.StartFrom#offset(long, int)}
 *     together with the offset
 * @param timestampMs timestamp of the record, if it was looked up by timestamp
 * @param error reason why the lookup failed
 */
public record ListedOffset(
        OptionalLong offset,
        OptionalInt leaderEpoch,
        OptionalLong timestampMs,
        Optional<TaffrailException> error) {}
