// SPDX-License-Identifier: Apache-2.0
/**
 * These tests check a node through restarts, power cuts, full disks and the limits of its storage.
 */
package io.taffrail.node.storage;
