// SPDX-License-Identifier: Apache-2.0
/** Start of the gateway for Kafka's clients. */
package io.taffrail.cli.kafka;
