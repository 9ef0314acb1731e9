// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import java.util.Optional;

/**
 * Result of a reset in one partition.
 *
 * @param offset committed offset after the call
 * @param previousOffset committed offset before the call
 * @param error reason why the position was not changed
 */
public record ResetPosition(
        PartitionRef partition,
        long offset,
        long previousOffset,
        Optional<TaffrailException> error) {}
