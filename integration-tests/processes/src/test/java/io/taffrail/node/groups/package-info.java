// SPDX-License-Identifier: Apache-2.0
/** These tests check consumer groups and transactions on a real node. */
package io.taffrail.node.groups;
