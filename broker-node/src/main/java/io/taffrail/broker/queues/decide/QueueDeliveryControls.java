// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

/**
 * Restraints that an operator has put on a queue's deliveries (Q23). They are no settings, so that
 * a program which puts its queue does not resume it.
 *
 * @param ratePerSecond limit for the tasks in a second, or 0
 */
public record QueueDeliveryControls(boolean paused, double ratePerSecond) {
    public static final QueueDeliveryControls NONE = new QueueDeliveryControls(false, 0);
}
