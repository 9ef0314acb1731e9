// SPDX-License-Identifier: Apache-2.0
/**
 * These tests check that this build keeps the names, outputs and stored data that the released
 * builds offer.
 */
package io.taffrail.compatibility;
