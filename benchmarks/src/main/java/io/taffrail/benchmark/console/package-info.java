// SPDX-License-Identifier: Apache-2.0
/** Times of the console's pages for a large cluster. */
package io.taffrail.benchmark.console;
