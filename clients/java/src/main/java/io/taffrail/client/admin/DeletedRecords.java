// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.TaffrailException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Result of deleting records of one partition.
 *
 * @param logStartOffset offset of the first record that is left; empty if there is an error
 * @param error reason why no records were deleted. After NOT_COMMITTED_IN_TIME the leader has
 *     deleted them, but not yet every in-sync replica.
 */
public record DeletedRecords(OptionalLong logStartOffset, Optional<TaffrailException> error) {}
