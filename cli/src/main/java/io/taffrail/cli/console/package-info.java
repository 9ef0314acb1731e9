// SPDX-License-Identifier: Apache-2.0
/** Start of the web console. */
package io.taffrail.cli.console;
