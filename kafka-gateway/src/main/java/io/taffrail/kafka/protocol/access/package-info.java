// SPDX-License-Identifier: Apache-2.0
/**
 * This package handles Kafka's requests that list and change ACLs, quotas and SCRAM users, and
 * translates them to Taffrail's.
 */
package io.taffrail.kafka.protocol.access;
