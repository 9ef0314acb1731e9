// SPDX-License-Identifier: Apache-2.0
/**
 * This package assembles the web console ({@code Console}), and has its settings. The console is an
 * ordinary client of a cluster, and uses only the public API of the Java client.
 */
package io.taffrail.console;
