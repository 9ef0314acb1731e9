// SPDX-License-Identifier: Apache-2.0
/** This package has the commands for users, access rules (ACLs) and quotas. */
package io.taffrail.cli.access;
