// SPDX-License-Identifier: Apache-2.0
/** These tests run the commands of the manual's guides on real clusters. */
package io.taffrail.cluster.guides;
