// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the commands that change which brokers store and lead partitions, and that show
 * their progress.
 */
package io.taffrail.cli.reassign;
