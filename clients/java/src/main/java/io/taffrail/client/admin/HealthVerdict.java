// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Answer to the question whether a cluster needs attention.
 *
 * @param cluster description on which the answer rests
 * @param problems the most serious first. Moves and orderly stops are no problems
 * @param notices states that leave the cluster healthy, such as an upgrade that is not finalized
 * @param newestRecoveryPoint instant of the newest backup of the cluster, if it has one
 */
public record HealthVerdict(
        ClusterDescription cluster,
        List<HealthProblem> problems,
        List<HealthProblem> notices,
        Optional<Instant> newestRecoveryPoint) {
    public HealthVerdict {
        problems = List.copyOf(problems);
        notices = List.copyOf(notices);
    }

    public boolean healthy() {
        return problems.isEmpty();
    }
}
