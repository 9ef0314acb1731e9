// SPDX-License-Identifier: Apache-2.0
/** Tests of the gateway with Kafka's own clients and tools. */
package io.taffrail.gateway;
