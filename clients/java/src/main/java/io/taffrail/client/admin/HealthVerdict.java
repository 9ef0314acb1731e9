// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Answer to the question whether a cluster needs attention.
 *
 * @param cluster description on which the answer rests
 * @param problems the most serious first. Moves and orderly stops are no problems
 */
public record HealthVerdict(ClusterDescription cluster, List<HealthProblem> problems) {
    public HealthVerdict {
        problems = List.copyOf(problems);
    }

    public boolean healthy() {
        return problems.isEmpty();
    }
}
