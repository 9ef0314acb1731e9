// SPDX-License-Identifier: Apache-2.0
/**
 * Implementation of the processor. The schedules and the failure policy decide without clocks or
 * threads. {@code HandlerLoop} carries out their decisions. Internal.
 */
package io.taffrail.client.process;
