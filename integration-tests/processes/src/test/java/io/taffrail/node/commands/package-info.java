// SPDX-License-Identifier: Apache-2.0
/** These tests run the command line against a real node. */
package io.taffrail.node.commands;
