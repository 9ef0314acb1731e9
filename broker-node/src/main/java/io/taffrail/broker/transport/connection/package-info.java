// SPDX-License-Identifier: Apache-2.0
/**
 * Connections of clients: their maximum number and age, and the start and end of the calls on them.
 */
package io.taffrail.broker.transport.connection;
