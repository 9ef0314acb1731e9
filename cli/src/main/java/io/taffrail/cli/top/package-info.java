// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail top}, the live view in a terminal. {@link
 * io.taffrail.cli.top.TopView} and {@link io.taffrail.cli.top.TopScreenLayout} are pure: the one
 * compares two snapshots of the cluster, the other fits the result into a terminal. {@link
 * io.taffrail.cli.top.TopSampler} asks the cluster, and {@link io.taffrail.cli.top.Terminal} writes
 * to the terminal.
 */
package io.taffrail.cli.top;
