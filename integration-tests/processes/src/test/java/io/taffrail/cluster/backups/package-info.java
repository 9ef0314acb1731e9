// SPDX-License-Identifier: Apache-2.0
/** These tests bring back a lost cluster and a deleted topic from backups, on real nodes. */
package io.taffrail.cluster.backups;
