// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.TaffrailException;
import java.util.Optional;

/**
 * Result of the request to reassign one partition.
 *
 * @param status progress of the move; empty if there is an error or no move is in progress
 * @param error reason why nothing was changed
 */
public record ReassignmentResult(
        Optional<ReassignmentStatus> status, Optional<TaffrailException> error) {}
