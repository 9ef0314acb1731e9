// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/**
 * Result of an action on a job.
 *
 * @param changed whether the action has taken effect
 * @param cause otherwise the reason, for people
 */
public record TaskChange(TaskName name, TaskState previousState, boolean changed, String cause) {}
