// SPDX-License-Identifier: Apache-2.0
/** Commands for access rules and quotas. */
package io.taffrail.cli.access;
