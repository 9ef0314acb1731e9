// SPDX-License-Identifier: Apache-2.0
/**
 * These tests upload, read, verify and delete tiers and backups in an object store, without a
 * broker.
 */
package io.taffrail.tier;
