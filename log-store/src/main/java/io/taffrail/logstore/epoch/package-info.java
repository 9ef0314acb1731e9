// SPDX-License-Identifier: Apache-2.0
/**
 * This package maps each leader epoch to its first offset. A follower uses it to find where its log
 * diverges from the leader's (KIP-101, KIP-279).
 */
package io.taffrail.logstore.epoch;
