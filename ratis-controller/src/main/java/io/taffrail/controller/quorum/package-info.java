// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines the controllers' replicated log as the services see it: how they propose
 * commands, and which events they get. Raft implements it. A simulation may use an ordered log of
 * its own instead.
 */
package io.taffrail.controller.quorum;
