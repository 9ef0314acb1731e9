// SPDX-License-Identifier: Apache-2.0
/**
 * Worker of a queue: its stream of tasks, its handlers, and the calls that report their outcomes.
 */
package io.taffrail.client.work;
