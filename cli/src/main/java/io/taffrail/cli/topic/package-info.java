// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail topic}, with the commands for topics and their settings,
 * partitions and offsets.
 */
package io.taffrail.cli.topic;
