// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.Status;
import io.taffrail.controller.decide.DirectoryReturn;
import io.taffrail.controller.decide.MetadataCommand;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Brings a broker's offline data directory back before the broker opens its session, by proposing
 * the steps of {@code DirectoryReturn} one at a time (P18). Runs on the controller's thread.
 */
final class ReturningDirectories {
    private final CommandProposer proposer;

    /**
     * Last step of each broker. A step that was proposed twice could declare the real disk lost.
     */
    private final Map<Integer, CompletableFuture<?>> steps = new HashMap<>();

    ReturningDirectories(CommandProposer proposer) {
        this.proposer = proposer;
    }

    /**
     * Proposes the next step for a broker that opens a session. Returns normally if none is left.
     *
     * @throws io.grpc.StatusRuntimeException UNAVAILABLE while a step is in progress, which makes
     *     the broker try again
     */
    void advance(MetadataCommand.RegisterBroker process) {
        steps.values().removeIf(CompletableFuture::isDone);
        if (!steps.containsKey(process.brokerId())) {
            Optional<MetadataCommand> step = DirectoryReturn.proceed(proposer.state(), process);
            if (step.isEmpty()) {
                return;
            }
            steps.put(process.brokerId(), proposer.propose(step.get()));
        }
        throw Status.UNAVAILABLE
                .withDescription("the offline directory of this broker is being brought back")
                .asRuntimeException();
    }
}
