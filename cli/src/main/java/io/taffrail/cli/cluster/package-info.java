// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail cluster} and {@code taffrail broker}, which show the cluster,
 * its health and its brokers. Their subcommands that move replicas are in {@code cli.reassign}.
 */
package io.taffrail.cli.cluster;
