// SPDX-License-Identifier: Apache-2.0
/**
 * These tests kill, cut off and damage real nodes while clients work, and check that no
 * acknowledged record is lost.
 */
package io.taffrail.cluster.faults;
