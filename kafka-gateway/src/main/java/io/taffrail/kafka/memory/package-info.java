// SPDX-License-Identifier: Apache-2.0
/** Shares of the heap for everything that clients can make grow. */
package io.taffrail.kafka.memory;
