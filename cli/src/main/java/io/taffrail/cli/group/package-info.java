// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail group}, which lists, describes, resets and deletes consumer
 * groups.
 */
package io.taffrail.cli.group;
