// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.config;

import io.taffrail.model.HostPort;

/** Settings with which a broker serves Kafka's protocol. */
public record KafkaConfig(HostPort listen, HostPort advertised, boolean createsTopics) {}
