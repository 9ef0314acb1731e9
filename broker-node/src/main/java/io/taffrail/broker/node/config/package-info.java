// SPDX-License-Identifier: Apache-2.0
/**
 * Configuration of a node: a table of keys, the sources of their values, and the immutable records
 * built from them. All errors are reported together, and the process does not start.
 */
package io.taffrail.broker.node.config;
