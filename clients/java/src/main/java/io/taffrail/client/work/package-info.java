// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the worker of a queue: its stream of tasks, its handlers, and the calls
 * that report their outcomes. The package is internal.
 */
package io.taffrail.client.work;
