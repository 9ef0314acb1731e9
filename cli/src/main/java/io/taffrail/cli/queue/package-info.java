// SPDX-License-Identifier: Apache-2.0
/**
 * This package has {@code taffrail queue}, which creates, changes, describes and deletes work
 * queues, and shows and redrives their tasks.
 */
package io.taffrail.cli.queue;
