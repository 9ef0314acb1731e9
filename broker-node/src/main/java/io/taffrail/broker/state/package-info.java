// SPDX-License-Identifier: Apache-2.0
/**
 * This is the room of what a broker knows apart from its logs. {@code metadata} has its copy of the
 * cluster's metadata, and {@code directory} has what it keeps in its data directory. Both are on
 * the lowest floor, so they know no feature.
 */
package io.taffrail.broker.state;
