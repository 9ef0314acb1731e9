// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.group;

import java.util.List;

/**
 * Positions of a group that wait for the transaction of a staged writer (K8).
 *
 * @param grant number that tells them from those of the writer's other transactions
 */
public record Pending(long grant, List<Progress> positions) {}
