// SPDX-License-Identifier: Apache-2.0
/** Metadata of the cluster on this broker, and requests to the active controller. */
package io.taffrail.broker.state.metadata;
