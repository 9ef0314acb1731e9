// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.apply;

import static io.taffrail.client.TaffrailClient.await;

import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.PartitionReassignment;
import io.taffrail.client.admin.ReassignmentResult;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.client.control.RemoteAdmin;
import io.taffrail.model.LogError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Validates and makes the changes of {@code taffrail apply} through admin calls. Its methods throw
 * the cluster's refusal.
 */
final class ApplyStepExecutor {
    private final RemoteAdmin admin;
    private final Map<String, TopicDescription> newTopics = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<ApplyStep, String> reorderings = new LinkedHashMap<>();

    ApplyStepExecutor(RemoteAdmin admin) {
        this.admin = admin;
    }

    /** Asks whether the cluster would accept a change, with this caller's permissions. */
    void validate(ApplyStep change) {
        switch (change) {
            case ApplyStep.CreateTopic create ->
                    newTopics.put(
                            create.topic().topic(),
                            await(admin.createTopic(create.topic().withValidateOnly(true))));
            case ApplyStep.AddReplicas add -> addReplicas(add, true);
            case ApplyStep.Configure configure ->
                    await(
                            admin.topics()
                                    .validateTopicConfig(configure.topic(), configure.checkable()));
            case ApplyStep.AddPartitions add ->
                    await(admin.topics().validatePartitions(add.topic(), add.to()))
                            .ifPresent(harm -> reorderings.put(add, harm));
            case ApplyStep.CreateQueue create ->
                    validate(
                            admin.queues()
                                    .create(
                                            create.queue(),
                                            create.settings(),
                                            create.start(),
                                            true),
                            create.awaitsTopic());
            case ApplyStep.AlterQueue alter ->
                    validate(
                            admin.queues().alter(alter.queue(), alter.to(), true),
                            alter.awaitsTopic());
            case ApplyStep.OfAccess of -> await(admin.access().validate(of.access()));
        }
    }

    /**
     * Awaits the check of a queue. Accepts a topic that is still to be created or configured, which
     * {@link DesiredQueueCheck} checks. The cluster checks everything else first.
     */
    private void validate(CompletableFuture<?> check, boolean awaitsTopic) {
        try {
            await(check);
        } catch (TaffrailException e) {
            if (!awaitsTopic
                    || !(e.is(LogError.UNKNOWN_TOPIC)
                            || (e.field().equals(Optional.of("settings.topic"))
                                    && e.is(LogError.INVALID_CONFIG)))) {
                throw e;
            }
        }
    }

    /** Returns the topics of the validated changes, as the cluster would create them. */
    Map<String, TopicDescription> newTopics() {
        return newTopics;
    }

    /**
     * Returns the validated changes that reorder records, and why. Get consent before making them.
     */
    Map<ApplyStep, String> reorderings() {
        return reorderings;
    }

    /** Returns what the cluster has warned of in the changes that were made. */
    List<String> warnings() {
        return warnings;
    }

    void make(ApplyStep change) {
        switch (change) {
            case ApplyStep.CreateTopic create -> await(admin.createTopic(create.topic()));
            case ApplyStep.AddReplicas add -> addReplicas(add, false);
            case ApplyStep.Configure configure ->
                    await(admin.alterTopicConfig(configure.topic(), configure.to(), Set.of()));
            case ApplyStep.AddPartitions add ->
                    await(
                            admin.createPartitions(
                                    add.topic(), add.to(), reorderings.containsKey(add)));
            case ApplyStep.CreateQueue create ->
                    await(
                                    admin.queues()
                                            .create(
                                                    create.queue(),
                                                    create.settings(),
                                                    create.start(),
                                                    false))
                            .value()
                            .warning()
                            .ifPresent(warnings::add);
            case ApplyStep.AlterQueue alter -> await(admin.alterQueue(alter.queue(), alter.to()));
            case ApplyStep.OfAccess of -> await(admin.alterAccess(of.access()));
        }
    }

    private void addReplicas(ApplyStep.AddReplicas add, boolean validateOnly) {
        List<PartitionReassignment> moves =
                await(admin.planReplicationFactor(add.topic(), add.to())).reassignments().stream()
                        .filter(move -> add.partitions().contains(move.partition().partition()))
                        .toList();
        if (moves.isEmpty()) {
            return;
        }
        for (ReassignmentResult result :
                await(admin.reassignPartitions(moves, OptionalLong.empty(), validateOnly))
                        .values()) {
            if (result.error().isPresent()) {
                throw result.error().get();
            }
        }
    }
}
