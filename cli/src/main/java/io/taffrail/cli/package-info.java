// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the {@code taffrail} command itself, and what its subcommands share: common
 * options, output, errors, logging and completion. It loads only the subcommand that is named. Data
 * goes to stdout, and messages go to stderr. The exit code is 0 for success, 1 for a failure and 2
 * for invalid arguments.
 */
package io.taffrail.cli;
