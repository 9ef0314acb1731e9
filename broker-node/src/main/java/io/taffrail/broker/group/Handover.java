// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

/**
 * State that the holder of a lease has left for the next one (G19).
 *
 * @param state its bytes as characters of Latin-1, which is immutable and takes no more memory
 * @param waitMs time for which the lease waits for the next holder
 */
public record Handover(String state, int waitMs) {}
