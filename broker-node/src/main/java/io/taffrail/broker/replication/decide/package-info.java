// SPDX-License-Identifier: Apache-2.0
/**
 * State machines that make the decisions of leaders and followers. They use no thread, clock, file
 * or network. {@code broker.replication} calls them and carries out what they decide.
 */
package io.taffrail.broker.replication.decide;
