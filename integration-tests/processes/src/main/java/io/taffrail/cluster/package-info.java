// SPDX-License-Identifier: Apache-2.0
/** Clusters of real processes, with relays between the nodes that block or delay their traffic. */
package io.taffrail.cluster;
