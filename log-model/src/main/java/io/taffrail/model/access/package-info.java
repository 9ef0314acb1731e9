// SPDX-License-Identifier: Apache-2.0
/**
 * This package defines users, access rules (ACLs) and quotas, and decides what the rules allow a
 * principal. A principal is a name such as {@code cert:alice} or {@code token:billing}.
 */
package io.taffrail.model.access;
