// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves GroupService: the stream of a member ({@code JoinStream}), and the calls that
 * commit, describe, reset and delete ({@code GroupMethods}). {@code GroupService} assembles them
 * with the coordinators. The package also collects the figures of groups for the metrics.
 */
package io.taffrail.broker.groups.service;
