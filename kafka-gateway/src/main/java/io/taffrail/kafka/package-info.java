// SPDX-License-Identifier: Apache-2.0
/**
 * Server of Kafka's protocol that is an ordinary client of a cluster. This package assembles it.
 */
package io.taffrail.kafka;
