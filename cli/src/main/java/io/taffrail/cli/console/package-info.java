// SPDX-License-Identifier: Apache-2.0
/** This package has the command that starts the web console. */
package io.taffrail.cli.console;
