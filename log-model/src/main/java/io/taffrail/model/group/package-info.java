// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the member's side of consumer groups, without I/O. {@link
 * io.taffrail.model.group.MemberState} decides for the Java client, and for brokers that consume on
 * behalf of a client.
 */
package io.taffrail.model.group;
