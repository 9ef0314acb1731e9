// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Holds the pause and the rate limit that an operator has put on a queue's deliveries (Q23). They
 * are not part of its settings, so that a program which calls PutQueue does not resume the queue by
 * accident.
 *
 * @param ratePerSecond limit for the tasks in a second, or 0
 */
public record QueueDeliveryControls(boolean paused, double ratePerSecond) {
    public static final QueueDeliveryControls NONE = new QueueDeliveryControls(false, 0);
}
