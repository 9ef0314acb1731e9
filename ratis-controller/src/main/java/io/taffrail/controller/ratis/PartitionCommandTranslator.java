// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.ReplicaTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.AlterPartitionCommand;
import io.taffrail.api.internal.v1.AlterPartitionRequest;
import io.taffrail.api.internal.v1.IsrMember;
import io.taffrail.api.internal.v1.PartitionProposal;
import io.taffrail.api.internal.v1.ReportReplicaRequest;
import io.taffrail.controller.decide.MetadataCommand;
import java.util.List;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Translates the controllers' commands about partitions, such as ISR changes and reports of faulty
 * replicas, to and from their protobuf messages.
 */
public final class PartitionCommandTranslator {
    private PartitionCommandTranslator() {}

    static MetadataCommand toModel(AlterPartitionCommand proto) {
        return toModel(proto.getRequest(), new TreeSet<>(proto.getCutOffBrokerIdsList()));
    }

    /**
     * Reads a leader's proposals.
     *
     * @param cutOff brokers that report that they cannot reach the leader (P9)
     * @throws IllegalArgumentException if the message is malformed
     */
    public static MetadataCommand.AlterPartition toModel(
            AlterPartitionRequest proto, SortedSet<Integer> cutOff) {
        return new MetadataCommand.AlterPartition(
                proto.getBrokerId(),
                proto.getBrokerEpoch(),
                proto.getProposalsList().stream()
                        .map(PartitionCommandTranslator::proposal)
                        .toList(),
                cutOff);
    }

    private static MetadataCommand.Proposal proposal(PartitionProposal proto) {
        List<MetadataCommand.IsrMember> isr =
                proto.getIsrList().stream()
                        .map(member ->
                                new MetadataCommand.IsrMember(
                                        member.getBrokerId(), member.getBrokerEpoch()))
                        .toList();
        return new MetadataCommand.Proposal(
                TopicIdTranslator.toModel(proto.getTopicId()),
                proto.getPartition(),
                proto.getLeaderEpoch(),
                proto.getPartitionEpoch(),
                isr,
                proto.getRecovered());
    }

    /**
     * Reads a replica's report.
     *
     * @throws IllegalArgumentException if the message is malformed
     */
    public static MetadataCommand.ReportReplica toModel(ReportReplicaRequest proto) {
        return new MetadataCommand.ReportReplica(
                TopicIdTranslator.toModel(proto.getTopicId()),
                proto.getPartition(),
                proto.getLeaderEpoch(),
                proto.getBrokerId(),
                proto.getBrokerEpoch(),
                ReplicaTranslator.toModel(proto.getFault()),
                new MetadataCommand.SuspectLog(
                        proto.hasLastEpoch()
                                ? OptionalInt.of(proto.getLastEpoch())
                                : OptionalInt.empty(),
                        proto.getLogEndOffset(),
                        proto.getShortened()));
    }

    static AlterPartitionCommand toProto(MetadataCommand.AlterPartition command) {
        AlterPartitionRequest.Builder request =
                AlterPartitionRequest.newBuilder()
                        .setBrokerId(command.brokerId())
                        .setBrokerEpoch(command.brokerEpoch());
        for (MetadataCommand.Proposal proposal : command.proposals()) {
            request.addProposals(toProto(proposal));
        }
        return AlterPartitionCommand.newBuilder()
                .setRequest(request)
                .addAllCutOffBrokerIds(command.cutOff())
                .build();
    }

    private static PartitionProposal toProto(MetadataCommand.Proposal proposal) {
        PartitionProposal.Builder proto =
                PartitionProposal.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(proposal.topicId()))
                        .setPartition(proposal.partition())
                        .setLeaderEpoch(proposal.leaderEpoch())
                        .setPartitionEpoch(proposal.partitionEpoch())
                        .setRecovered(proposal.recovered());
        for (MetadataCommand.IsrMember member : proposal.isr()) {
            proto.addIsr(
                    IsrMember.newBuilder()
                            .setBrokerId(member.brokerId())
                            .setBrokerEpoch(member.brokerEpoch()));
        }
        return proto.build();
    }

    static ReportReplicaRequest toProto(MetadataCommand.ReportReplica report) {
        ReportReplicaRequest.Builder proto =
                ReportReplicaRequest.newBuilder()
                        .setTopicId(TopicIdTranslator.toProto(report.topicId()))
                        .setPartition(report.partition())
                        .setLeaderEpoch(report.leaderEpoch())
                        .setBrokerId(report.brokerId())
                        .setBrokerEpoch(report.brokerEpoch())
                        .setFault(ReplicaTranslator.toProto(report.fault()))
                        .setLogEndOffset(report.log().logEndOffset())
                        .setShortened(report.log().shortened());
        report.log().lastEpoch().ifPresent(proto::setLastEpoch);
        return proto.build();
    }
}
