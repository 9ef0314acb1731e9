// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.List;

/**
 * Answer to the question whether a cluster needs attention.
 *
 * @param cluster description on which the answer rests
 * @param problems the most serious first. Moves and orderly stops are no problems
 * @param notices states that leave the cluster healthy, such as an upgrade that is not finalized
 */
public record HealthVerdict(
        ClusterDescription cluster, List<HealthProblem> problems, List<HealthProblem> notices) {
    public HealthVerdict {
        problems = List.copyOf(problems);
        notices = List.copyOf(notices);
    }

    /** Creates a verdict without notices. */
    public HealthVerdict(ClusterDescription cluster, List<HealthProblem> problems) {
        this(cluster, problems, List.of());
    }

    public boolean healthy() {
        return problems.isEmpty();
    }
}
