// SPDX-License-Identifier: Apache-2.0
/**
 * This package makes the decisions of the controllers. A state and a command give changes and a
 * reply. The code is pure, so that all controllers that apply the same log decide alike: it uses no
 * clock, no randomness and no configuration, and everything that varies is in the command. {@link
 * io.taffrail.controller.decide.ControllerState} is the entry point. Each command has a class of
 * its own beside it.
 *
 * <p>Each {@code MetadataCommand} names its decision. A new command also needs its message in the
 * log, which {@code CommandTable} in {@code controller.ratis} names. A decision must not throw,
 * because an exception would stop every controller.
 */
package io.taffrail.controller.decide;
