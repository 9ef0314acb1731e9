// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the parameters and results of {@link io.taffrail.client.Admin}. Names and
 * meanings are the same as in {@code admin_service.proto}. The enum value {@code UNKNOWN} replaces
 * values that only a later version of the cluster has.
 */
package io.taffrail.client.admin;
