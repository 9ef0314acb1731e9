// SPDX-License-Identifier: Apache-2.0
/** Cost of operations at one size and at ten times that size, and the limits of one node. */
package io.taffrail.benchmark.growth;
