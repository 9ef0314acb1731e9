// SPDX-License-Identifier: Apache-2.0
/**
 * This package implements the processor. The schedules and the failure policy decide without clocks
 * or threads. {@code HandlerLoop} carries out their decisions. The package is internal.
 */
package io.taffrail.client.process;
