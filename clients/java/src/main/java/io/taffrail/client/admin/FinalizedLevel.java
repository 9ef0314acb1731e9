// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Feature level after it was finalized.
 *
 * @param featureLevel feature level in effect, or the one that a validated request would set
 * @param raised whether the request raised it; false if it was in effect already
 */
public record FinalizedLevel(int featureLevel, boolean raised) {}
