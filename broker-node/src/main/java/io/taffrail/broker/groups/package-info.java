// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of consumer groups. {@code decide} has the pure rules, {@code service} serves
 * GroupService, {@code describe} builds descriptions and computes lag, and {@code consume} reads on
 * behalf of clients. The state, and the loop that stores it, are in {@code broker.coordinator},
 * whose comment follows a request from the client to the log. The rules, whose numbers begin with
 * G, are in {@code docs/internals/groups.md}.
 */
package io.taffrail.broker.groups;
