// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.model.cluster.MetadataVersion;

/**
 * Command that is committed and applied.
 *
 * @param version term and index of its entry
 * @param after state after the command
 */
public record AppliedCommand(
        MetadataVersion version, CommandResult decision, ControllerState after) {}
