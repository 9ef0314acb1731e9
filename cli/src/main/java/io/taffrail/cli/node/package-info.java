// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the commands that run nodes as processes on this machine, such as {@code
 * taffrail server} and {@code taffrail dev-cluster}.
 */
package io.taffrail.cli.node;
