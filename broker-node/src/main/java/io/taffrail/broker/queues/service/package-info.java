// SPDX-License-Identifier: Apache-2.0
/**
 * QueueService, and the effects of the decisions in {@link io.taffrail.broker.task}: writes to the
 * coordinator's log, reads of records, and appends of dead letters. The rules are in {@code
 * docs/internals/queue-rules.md}.
 */
package io.taffrail.broker.queues.service;
