// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

/**
 * Stored lease of a group (G19).
 *
 * @param number fencing token from the sequence of grants (G1)
 * @param protocol label that the holder named when it took the lease
 */
public record GroupLease(long number, String holder, String protocol) {}
