// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.util.List;
import java.util.UUID;

/**
 * Tells a controller that has no quorum yet what to do next, as {@link QuorumBootstrapRule} has
 * decided.
 */
sealed interface QuorumBootstrapStep {
    /** Retry later, because some conditions are not met yet. */
    record Await(List<String> missing) implements QuorumBootstrapStep {}

    /** Storage of the formation. The controller reports it to the others from then on. */
    record Write(QuorumFormation formation) implements QuorumBootstrapStep {}

    /** Start of Raft, because all members have stored the same formation. */
    record Start() implements QuorumBootstrapStep {}

    /** Wait for an existing group to add this controller, which has an empty log. */
    record Join(UUID clusterId) implements QuorumBootstrapStep {}

    /** End of forming, because an operator has to decide what to do. */
    record Stop(String why) implements QuorumBootstrapStep {}
}
