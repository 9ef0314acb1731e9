// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AcceptLosses;
import io.taffrail.api.v1.DecommissionBrokerRequest;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Converter from clients' requests to commands that move replicas and leaderships. */
final class MoveRequests {
    private MoveRequests() {}

    static MetadataCommand command(ReassignPartitionsRequest request) {
        return new MetadataCommand.ReassignPartitions(
                request.getReassignmentsList().stream().map(MoveRequests::move).toList(),
                request.hasThrottleBytesPerSecond()
                        ? OptionalLong.of(request.getThrottleBytesPerSecond())
                        : OptionalLong.empty());
    }

    /**
     * Returns the move of one partition.
     *
     * @throws IllegalArgumentException if the request contains no action
     */
    private static MetadataCommand.Move move(PartitionReassignment reassignment) {
        Optional<List<Integer>> target =
                switch (reassignment.getActionCase()) {
                    case TARGET -> Optional.of(reassignment.getTarget().getBrokerIdsList());
                    case CANCEL -> Optional.empty();
                    case ACTION_NOT_SET ->
                            throw new IllegalArgumentException(
                                    "a reassignment needs either a target or a cancellation");
                };
        return new MetadataCommand.Move(selector(reassignment.getPartition()), target);
    }

    static MetadataCommand command(ElectLeadersRequest request) {
        return new MetadataCommand.ElectLeaders(
                request.getElectionType() == ElectionType.ELECTION_TYPE_UNCLEAN,
                request.getPartitionsList().stream().map(MoveRequests::selector).toList(),
                request.hasLeaderId()
                        ? OptionalInt.of(request.getLeaderId())
                        : OptionalInt.empty());
    }

    static MetadataCommand command(AcceptLosses request) {
        return new MetadataCommand.AcceptLoss(
                request.getPartitionsList().stream().map(MoveRequests::selector).toList());
    }

    static MetadataCommand command(DecommissionBrokerRequest request) {
        return new MetadataCommand.DecommissionBroker(
                request.getBrokerId(),
                request.getCancel(),
                request.hasThrottleBytesPerSecond()
                        ? OptionalLong.of(request.getThrottleBytesPerSecond())
                        : OptionalLong.empty());
    }

    private static MetadataCommand.PartitionSelector selector(PartitionRef ref) {
        return new MetadataCommand.PartitionSelector(
                ref.getTopic(), topicId(ref.getTopicId()), ref.getPartition());
    }

    /** Parses a topic id, which is optional. An invalid id is reported as an unknown topic. */
    static Optional<TopicId> topicId(String text) {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(TopicId.parse(text));
        } catch (IllegalArgumentException e) {
            throw StatusTranslator.toException(
                    LogFailure.of(LogError.UNKNOWN_TOPIC, "no topic has the id '" + text + "'")
                            .inField("topic_id"));
        }
    }
}
