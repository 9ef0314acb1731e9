// SPDX-License-Identifier: Apache-2.0
/** Groups that this gateway coordinates, their leases in the cluster, and the other gateways. */
package io.taffrail.kafka.coordinator;
