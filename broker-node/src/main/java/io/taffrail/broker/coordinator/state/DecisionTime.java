// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.util.OptionalLong;

/**
 * Holds the time at which a coordinator decides, by three clocks. It is passed in, so that the
 * decisions read no clock themselves.
 *
 * @param ms coordinator's own time for timeouts, which stops while the coordinator is delayed (G13)
 * @param wallMs milliseconds since 1970, for people
 * @param soundWallMs the same without recent jumps ahead (P16), for expiry; if empty, nothing
 *     expires
 */
public record DecisionTime(long ms, long wallMs, OptionalLong soundWallMs) {}
