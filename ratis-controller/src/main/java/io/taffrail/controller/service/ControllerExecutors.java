// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Executors for a controller's work. The first two run one task at a time each, and their tasks
 * never block.
 *
 * @param loop executor for sessions and the duties of the active controller
 * @param feed executor for the metadata streams
 * @param probes executor for work that takes a moment: probes of ports, checks of limits, and plans
 */
public record ControllerExecutors(ScheduledExecutorService loop, Executor feed, Executor probes) {}
