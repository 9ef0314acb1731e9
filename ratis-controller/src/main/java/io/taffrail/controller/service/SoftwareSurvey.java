// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.StatusTranslator;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.membership.IntroductionClient;
import io.taffrail.controller.membership.PeerConnections;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Asks the other controllers which software version they run. The metadata does not contain this,
 * because a controller need not be a broker. Used on the active controller.
 */
final class SoftwareSurvey {
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final Supplier<List<QuorumMember>> members;
    private final PeerConnections connections;

    /**
     * @param members returns the members of the group, as their leader sees them
     */
    SoftwareSurvey(Supplier<List<QuorumMember>> members, PeerConnections connections) {
        this.members = members;
        this.connections = connections;
    }

    /**
     * Asks all other controllers. Fails with CONTROLLER_UNREACHABLE if one of them does not answer,
     * because it may run older software.
     */
    CompletableFuture<List<NodeSoftware>> ask() {
        List<QuorumMember> others =
                members.get().stream()
                        .filter(member -> member.sinceContactMs().isPresent())
                        .toList();
        List<CompletableFuture<Optional<NodeSoftware>>> answers =
                others.stream().map(this::ask).toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(all ->
                        complete(others, answers.stream().map(CompletableFuture::join).toList()));
    }

    private CompletableFuture<Optional<NodeSoftware>> ask(QuorumMember member) {
        if (member.apiAddress().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return IntroductionClient.askOnce(
                        connections, HostPort.parse(member.apiAddress()), PATIENCE)
                .handle((answer, failure) ->
                        Optional.ofNullable(answer)
                                .filter(other -> other.name().equals(member.name()))
                                .map(other -> other.software()));
    }

    private static List<NodeSoftware> complete(
            List<QuorumMember> others, List<Optional<NodeSoftware>> answers) {
        List<QuorumMember> silent = new ArrayList<>();
        for (int i = 0; i < others.size(); i++) {
            if (answers.get(i).isEmpty()) {
                silent.add(others.get(i));
            }
        }
        if (!silent.isEmpty()) {
            throw StatusTranslator.toException(
                    LogFailure.of(
                                    LogError.CONTROLLER_UNREACHABLE,
                                    "these controllers do not answer, so their version is unknown: "
                                            + silent.stream()
                                                    .map(SoftwareSurvey::text)
                                                    .collect(Collectors.joining(", "))
                                            + ". Start them, or remove them with 'taffrail cluster"
                                            + " remove-controller'")
                            .withIds(
                                    "node_ids",
                                    silent.stream().map(each -> each.name().nodeId()).toList()));
        }
        return answers.stream().flatMap(Optional::stream).toList();
    }

    private static String text(QuorumMember member) {
        return "node " + member.name().nodeId() + " at " + member.apiAddress();
    }
}
