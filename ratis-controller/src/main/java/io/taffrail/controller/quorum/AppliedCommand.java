// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.model.cluster.MetadataVersion;

/**
 * Holds the outcome of a command that the quorum has committed and this controller has applied: its
 * version in the log, its result, and the state after it.
 *
 * @param version term and index of its entry
 * @param after state after the command
 */
public record AppliedCommand(
        MetadataVersion version, CommandResult decision, ControllerState after) {}
