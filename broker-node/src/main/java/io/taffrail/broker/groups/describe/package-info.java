// SPDX-License-Identifier: Apache-2.0
/**
 * This package builds the descriptions and listings of consumer groups, a page at a time, and
 * computes their lag by asking the leaders of their partitions. It changes nothing.
 */
package io.taffrail.broker.groups.describe;
