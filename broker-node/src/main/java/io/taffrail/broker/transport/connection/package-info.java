// SPDX-License-Identifier: Apache-2.0
/**
 * This package limits the number, age and memory of client connections, and ends the calls and
 * streams on them. It also identifies clients behind proxies, and has what handlers of all services
 * need, such as pages of lists and errors for invalid arguments.
 *
 * <p>{@code ClientMemory} counts the memory of all connections, with a lock for each connection and
 * an atomic sum.
 */
package io.taffrail.broker.transport.connection;
