// SPDX-License-Identifier: Apache-2.0
/**
 * This package assembles a controller, which is one member of the Raft group that owns the
 * cluster's metadata and elects partition leaders. {@link io.taffrail.controller.ControllerNode} is
 * the entry point.
 */
package io.taffrail.controller;
