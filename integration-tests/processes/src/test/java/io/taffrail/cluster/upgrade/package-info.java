// SPDX-License-Identifier: Apache-2.0
/** These tests upgrade clusters of real nodes from released builds to this one. */
package io.taffrail.cluster.upgrade;
