// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.DrainDecision;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.placement.DiskShortage;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Builds the health problem that tells an operator that a broker's decommissioning can start no
 * further move of a replica, and why. Pure.
 */
final class StuckDrains {
    private StuckDrains() {}

    /** Returns a notice if no broker takes some of the replicas of a leaving broker. */
    static Optional<HealthProblem> withoutTarget(
            ControllerState state,
            MetadataCommand.DrainBroker drain,
            Predicate<BrokerEntry> mayGiveUp) {
        List<PartitionEntry> stuck =
                DrainDecision.stuck(
                        state, drain.brokerId(), drain.maxMoves(), mayGiveUp, drain.sizes());
        if (stuck.isEmpty()) {
            return Optional.empty();
        }
        String why =
                DiskShortage.of(state.image(), drain.sizes(), stuck)
                        .orElse("no other broker can take some of its replicas");
        return Optional.of(
                notice(
                        drain,
                        why
                                + ". Start or add a broker, or free some space. 'taffrail broker decommission %d' names the partitions"
                                        .formatted(drain.brokerId())));
    }

    static HealthProblem notice(MetadataCommand.DrainBroker drain, String advice) {
        return HealthKind.DECOMMISSION_STUCK.problem(
                "the decommissioning of broker %d cannot continue".formatted(drain.brokerId()),
                advice);
    }
}
