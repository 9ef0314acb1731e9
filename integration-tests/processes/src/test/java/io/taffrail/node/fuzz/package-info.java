// SPDX-License-Identifier: Apache-2.0
/** Tests that send invalid input to every RPC of a node. */
package io.taffrail.node.fuzz;
