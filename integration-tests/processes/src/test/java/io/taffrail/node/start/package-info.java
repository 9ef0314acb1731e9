// SPDX-License-Identifier: Apache-2.0
/** These tests check the launcher, the package, and what a node says when it cannot start. */
package io.taffrail.node.start;
