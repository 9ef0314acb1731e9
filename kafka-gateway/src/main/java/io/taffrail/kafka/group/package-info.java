// SPDX-License-Identifier: Apache-2.0
/**
 * Pure decisions about Kafka's classic groups. Time and ids are parameters, and answers go to
 * callbacks.
 */
package io.taffrail.kafka.group;
