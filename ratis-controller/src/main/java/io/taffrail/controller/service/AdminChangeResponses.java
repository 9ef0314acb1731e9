// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.PartitionName;
import io.taffrail.api.internal.v1.PartitionOutcome;
import io.taffrail.controller.decide.CommandReply;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.DrainDecision;
import io.taffrail.controller.placement.DiskShortage;
import io.taffrail.controller.placement.MeasuredSizes;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;

/**
 * Builds the active controller's response to a broker that has passed on an administrative change
 * from a client. The response has the metadata changes, and the outcome for each partition.
 */
final class AdminChangeResponses {
    private static final int MAX_STUCK = 1_000;

    private final ClusterMaintenance upkeep;

    AdminChangeResponses(ClusterMaintenance upkeep) {
        this.upkeep = upkeep;
    }

    AdministerResponse of(AdministerRequest request, AppliedCommand applied) {
        AdministerResponse.Builder response =
                AdministerResponse.newBuilder()
                        .addAllChanges(MetadataTranslator.toProtos(applied.decision().changes()));
        if (!TopicRequests.validateOnly(request)) {
            response.setVersion(MetadataTranslator.toProto(applied.version()));
        }
        ControllerState after = applied.after();
        if (applied.decision().reply() instanceof CommandReply.Changed changed) {
            changed.outcomes().forEach(outcome -> response.addOutcomes(toProto(outcome)));
        }
        if (request.hasDecommissionBroker() && !request.getDecommissionBroker().getCancel()) {
            int brokerId = request.getDecommissionBroker().getBrokerId();
            MeasuredSizes sizes = upkeep.latestSizes();
            List<PartitionEntry> stuck =
                    DrainDecision.stuck(after, brokerId, MAX_STUCK, upkeep::mayGiveUp, sizes);
            stuck.forEach(each -> response.addStuckPartitions(name(each, after)));
            DiskShortage.of(after.image(), sizes, stuck).ifPresent(response::setDiskShortage);
        }
        return response.build();
    }

    private static PartitionOutcome toProto(CommandReply.PartitionOutcome outcome) {
        PartitionName.Builder name =
                PartitionName.newBuilder()
                        .setTopic(outcome.partition().topic())
                        .setPartition(outcome.partition().partition());
        PartitionOutcome.Builder proto =
                PartitionOutcome.newBuilder().setLeaderChanged(outcome.leaderChanged());
        if (outcome.state().isPresent()) {
            PartitionEntry state = outcome.state().get();
            name.setTopicId(TopicIdTranslator.toProto(state.topicId()));
            proto.setState(
                    MetadataTranslator.toProto(new MetadataChange.PartitionChanged(state))
                            .getPartition());
        }
        outcome.refusal().map(StatusTranslator::toStatus).ifPresent(proto::setError);
        return proto.setPartition(name).build();
    }

    private static PartitionName name(PartitionEntry partition, ControllerState state) {
        return PartitionName.newBuilder()
                .setTopicId(TopicIdTranslator.toProto(partition.topicId()))
                .setTopic(state.image().topic(partition.topicId()).orElseThrow().topic().name())
                .setPartition(partition.partition())
                .build();
    }
}
