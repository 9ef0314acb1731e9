// SPDX-License-Identifier: Apache-2.0
/**
 * Connections to brokers, cluster metadata and classification of failures, shared by the producers,
 * consumers and admin calls of a client. Internal.
 */
package io.taffrail.client.connection;
