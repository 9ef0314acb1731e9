// SPDX-License-Identifier: Apache-2.0
/**
 * This package reads the configuration of a node. It has the table of all keys ({@code
 * ConfigTable}), the sources of their values, and the immutable records that are built from them.
 * All errors are reported together, and then the process does not start. The settings of topics are
 * in {@code model.config}.
 */
package io.taffrail.broker.node.config;
