// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail bench}, which measures the speed of a cluster through the Java
 * client.
 */
package io.taffrail.cli.bench;
