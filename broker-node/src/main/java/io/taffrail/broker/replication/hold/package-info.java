// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps retention from deleting records that work queues or consumer groups still
 * need. Before a leader deletes anything by age, {@code RetentionHolds} asks all coordinators (H1).
 * The rules are in {@code docs/internals/hold-rules.md}.
 */
package io.taffrail.broker.replication.hold;
