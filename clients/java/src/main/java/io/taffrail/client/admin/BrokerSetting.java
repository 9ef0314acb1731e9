// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Key of a node's configuration.
 *
 * @param value value in effect, as it was written. A URL lacks its user, password and query
 * @param source origin of the value, for people; empty for the default
 */
public record BrokerSetting(String name, String value, String source, String documentation) {}
