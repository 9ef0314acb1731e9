// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.CreateTopic;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionerType;
import io.taffrail.model.cluster.TopicEntry;
import java.util.List;
import java.util.Optional;

/** Decision on the creation of a topic. */
final class CreateTopicDecision {
    private CreateTopicDecision() {}

    static CommandResult decide(DecisionBuilder draft, CreateTopic command) {
        if (draft.image().topic(command.name()).isPresent()) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.TOPIC_EXISTS,
                                    "topic '" + command.name() + "' already exists")
                            .inField("topic"));
        }
        if (command.name().equals(TopicEntry.GROUPS) && !draft.supports(FeatureLevel.GROUPS)) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.FEATURE_LEVEL_TOO_LOW,
                                    "consumer groups need feature level %d: upgrade all nodes, then run"
                                                    .formatted(FeatureLevel.GROUPS)
                                            + " 'taffrail cluster finalize'")
                            .with("required", FeatureLevel.GROUPS));
        }
        NewPartitionAssignments assignments = new NewPartitionAssignments(draft);
        Optional<LogFailure> refusal =
                PointRestoreDecision.exclusion(draft)
                        .or(() -> refusal(draft, assignments, command));
        if (refusal.isPresent()) {
            return draft.refuse(refusal.get());
        }
        TopicEntry topic =
                StoredRetention.ofNew(
                        draft,
                        new TopicEntry(
                                command.topicId(),
                                command.name(),
                                command.configs(),
                                PartitionerType.MURMUR2,
                                replicationFactor(command)));
        topic = ReplicaGrowthDecision.ofNew(draft, topic, command.wantedReplicas());
        draft.add(new MetadataChange.TopicChanged(topic));
        TierSwitch.follow(draft, topic);
        if (command.assignments().isEmpty()) {
            assignments.place(topic, 0, command.partitions());
        } else {
            assignments.placeOn(topic, 0, command.assignments());
        }
        return draft.accept(new CommandReply.Done());
    }

    private static int replicationFactor(CreateTopic command) {
        List<List<Integer>> assignments = command.assignments();
        return assignments.isEmpty() ? command.replicationFactor() : assignments.get(0).size();
    }

    static Optional<LogFailure> refusal(
            DecisionBuilder draft, NewPartitionAssignments assignments, CreateTopic command) {
        RequestProblems problems = new RequestProblems();
        checkName(draft, command.name(), problems);
        checkCounts(command, problems);
        assignments.check(command.assignments(), replicationFactor(command), problems);
        AlterConfigDecision.checkConfigs(
                draft, command.configs(), replicationFactor(command), problems);
        TierSwitch.check(draft, command.topicId(), command.name(), command.configs(), problems);
        return problems.refusal()
                .or(() ->
                        command.assignments().isEmpty()
                                ? assignments.shortage(replicationFactor(command))
                                : assignments.nobodyHome(command.assignments()));
    }

    private static void checkName(DecisionBuilder draft, String name, RequestProblems problems) {
        try {
            TopicPartition.requireTopicName(name);
        } catch (IllegalArgumentException e) {
            problems.add("topic", e.getMessage());
        }
        if (TopicEntry.isInternal(name)) {
            problems.addUnless(name.equals(TopicEntry.GROUPS), "topic", TopicEntry.RESERVED_NAMES);
        } else if (name.startsWith("__") && !draft.supports(FeatureLevel.UNDERSCORE_NAMES)) {
            problems.add(
                    "topic",
                    "names that begin with __ are reserved below feature level "
                            + FeatureLevel.UNDERSCORE_NAMES
                            + ": upgrade all nodes, then run 'taffrail cluster finalize'");
        }
    }

    private static void checkCounts(CreateTopic command, RequestProblems problems) {
        if (!command.assignments().isEmpty()) {
            problems.addUnless(
                    command.partitions() == 0,
                    "partition_count",
                    "set either partition_count or assignments, not both");
            problems.addUnless(
                    command.replicationFactor() == 0,
                    "replication_factor",
                    "set either replication_factor or assignments, not both");
            problems.addUnless(
                    replicationFactor(command) > 0, "assignments[0]", "an assignment is empty");
            checkPartitions("assignments", command.assignments().size(), problems);
            return;
        }
        checkPartitions("partition_count", command.partitions(), problems);
        problems.addUnless(
                command.replicationFactor() > 0,
                "replication_factor",
                "replication_factor is "
                        + command.replicationFactor()
                        + ", but must be at least 1");
    }

    private static void checkPartitions(String field, int partitions, RequestProblems problems) {
        problems.addUnless(
                partitions >= 1 && partitions <= NewPartitionAssignments.MAX_PARTITIONS,
                field,
                field
                        + ": the number of partitions is "
                        + partitions
                        + ", but must be 1 to "
                        + NewPartitionAssignments.MAX_PARTITIONS);
    }
}
