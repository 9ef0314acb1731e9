// SPDX-License-Identifier: Apache-2.0
/**
 * Holds: before a leader deletes anything by age, it asks all coordinators what their queues and
 * groups still need (H1).
 */
package io.taffrail.broker.replication.hold;
