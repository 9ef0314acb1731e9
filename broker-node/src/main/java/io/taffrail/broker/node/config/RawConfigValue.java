// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node.config;

/**
 * Holds the text that a configuration source gives for a key, before anything is checked. The key
 * may not exist.
 *
 * @param where the source, with the line in a file, for error messages
 */
record RawConfigValue(String key, String value, String where) {}
