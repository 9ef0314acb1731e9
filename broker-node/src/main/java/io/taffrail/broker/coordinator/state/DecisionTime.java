// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.OptionalLong;

/**
 * Time of a decision.
 *
 * @param ms coordinator's own time for timeouts, which stops while the coordinator is delayed (G13)
 * @param wallMs milliseconds since 1970, for people
 * @param soundWallMs the same without recent jumps ahead (P16), for expiry; if empty, nothing
 *     expires
 */
public record DecisionTime(long ms, long wallMs, OptionalLong soundWallMs) {}
