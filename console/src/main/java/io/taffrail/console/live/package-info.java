// SPDX-License-Identifier: Apache-2.0
/**
 * This package keeps the sessions of the console, and the answers of the cluster that all tabs of
 * one identity share ({@code CachedAdminQuery}). It also computes rates and trends from them.
 */
package io.taffrail.console.live;
