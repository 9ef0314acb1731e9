// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.api.internal.v1.IntroduceResponse;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Converts a {@code ControllerIntroduction} to and from its protobuf message. With it, a controller
 * tells the others its identity, addresses and version, and what it knows of their Raft group.
 */
public final class IntroductionTranslator {
    private IntroductionTranslator() {}

    public static IntroduceResponse toProto(ControllerIntroduction introduction) {
        IntroduceResponse.Builder proto =
                IntroduceResponse.newBuilder()
                        .setPeerId(introduction.name().toString())
                        .setRaftAddress(introduction.self().raftAddress().toString())
                        .setApiAddress(introduction.self().apiAddress().toString())
                        .addAllControllers(introduction.controllers())
                        .setRunning(introduction.running())
                        .addAllMemberIds(texts(introduction.configuration().members()))
                        .setConfigurationIndex(introduction.configuration().index())
                        .setMaxFeatureLevel(introduction.software().maxFeatureLevel())
                        .setSoftwareVersion(introduction.software().version());
        introduction.written().ifPresent(group -> proto.setFormation(toProto(group)));
        return proto.build();
    }

    private static io.taffrail.api.internal.v1.Formation toProto(FormedQuorum group) {
        return io.taffrail.api.internal.v1.Formation.newBuilder()
                .setClusterId(group.clusterId().toString())
                .addAllPeerIds(texts(group.names()))
                .build();
    }

    /**
     * Reads an introduction.
     *
     * @throws IllegalArgumentException if the message is malformed
     */
    public static ControllerIntroduction toModel(IntroduceResponse proto) {
        RaftPeerName name = RaftPeerName.parse(proto.getPeerId());
        return new ControllerIntroduction(
                new QuorumVoter(
                        name,
                        HostPort.parse(proto.getRaftAddress()),
                        HostPort.parse(proto.getApiAddress())),
                proto.getControllersList(),
                proto.hasFormation()
                        ? Optional.of(
                                new FormedQuorum(
                                        UUID.fromString(proto.getFormation().getClusterId()),
                                        names(proto.getFormation().getPeerIdsList())))
                        : Optional.empty(),
                proto.getRunning(),
                new QuorumConfiguration(
                        proto.getConfigurationIndex(), names(proto.getMemberIdsList())),
                new NodeSoftware(
                        name.nodeId(), proto.getMaxFeatureLevel(), proto.getSoftwareVersion()));
    }

    private static List<String> texts(List<RaftPeerName> names) {
        return names.stream().map(RaftPeerName::toString).toList();
    }

    private static List<RaftPeerName> names(List<String> texts) {
        return texts.stream().map(RaftPeerName::parse).toList();
    }
}
