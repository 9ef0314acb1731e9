// SPDX-License-Identifier: Apache-2.0
/**
 * This package divides the gateway's heap into budgets for everything that clients can make grow.
 */
package io.taffrail.kafka.memory;
