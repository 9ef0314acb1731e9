// SPDX-License-Identifier: Apache-2.0
/**
 * Permissions and quotas of principals. A principal is a name such as {@code cert:alice} or {@code
 * token:billing}.
 */
package io.taffrail.model.access;
