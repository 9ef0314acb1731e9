// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the methods of AdminService that list and change users, access rules (ACLs)
 * and quotas. The controllers store them, and {@code broker.security} enforces them.
 */
package io.taffrail.broker.admin.access;
