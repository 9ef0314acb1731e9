// SPDX-License-Identifier: Apache-2.0
/** Calls and streams of the public gRPC API. Nothing here knows Kafka's messages. */
package io.taffrail.kafka.cluster;
