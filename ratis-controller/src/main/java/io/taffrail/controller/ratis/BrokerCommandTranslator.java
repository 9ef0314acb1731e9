// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.EndpointTranslator;
import io.taffrail.api.internal.v1.BeginControlledShutdownCommand;
import io.taffrail.api.internal.v1.ChangeBrokerStateCommand;
import io.taffrail.api.internal.v1.DirectoryRegistration;
import io.taffrail.api.internal.v1.FenceBrokerCommand;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.internal.v1.UnfenceBrokerCommand;
import io.taffrail.controller.decide.MetadataCommand;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Translates the controllers' commands about brokers, such as registration and fencing, to and from
 * their protobuf messages.
 */
public final class BrokerCommandTranslator {
    private BrokerCommandTranslator() {}

    /**
     * Reads a registration from a broker's request or from the log.
     *
     * @throws IllegalArgumentException if the message is malformed
     */
    public static MetadataCommand.RegisterBroker toModel(RegisterBroker proto) {
        return new MetadataCommand.RegisterBroker(
                proto.getBrokerId(),
                DirectoryIdTranslator.toUuid(proto.getIncarnationId()),
                EndpointTranslator.toModels(proto.getEndpointsList()),
                Optional.of(proto.getRack()).filter(rack -> !rack.isEmpty()),
                proto.getDirectoriesList().stream().map(BrokerCommandTranslator::claim).toList(),
                proto.getMinFeatureLevel(),
                proto.getMaxFeatureLevel(),
                proto.getSoftwareVersion(),
                proto.getReplaceLostDisk(),
                proto.hasReplacesBrokerEpoch()
                        ? OptionalLong.of(proto.getReplacesBrokerEpoch())
                        : OptionalLong.empty());
    }

    private static MetadataCommand.DirectoryClaim claim(DirectoryRegistration proto) {
        return new MetadataCommand.DirectoryClaim(
                DirectoryIdTranslator.toModel(proto.getDirectoryId()),
                proto.hasStoredBrokerEpoch()
                        ? OptionalLong.of(proto.getStoredBrokerEpoch())
                        : OptionalLong.empty(),
                proto.hasCleanShutdownEpoch()
                        ? OptionalLong.of(proto.getCleanShutdownEpoch())
                        : OptionalLong.empty(),
                proto.getSameBoot());
    }

    static MetadataCommand toModel(FenceBrokerCommand proto) {
        return new MetadataCommand.FenceBroker(
                proto.getBrokerId(), proto.getBrokerEpoch(), proto.getDecidedTerm());
    }

    static MetadataCommand toModel(UnfenceBrokerCommand proto) {
        return new MetadataCommand.UnfenceBroker(
                proto.getBrokerId(), proto.getBrokerEpoch(), proto.getDecidedTerm());
    }

    static MetadataCommand toModel(BeginControlledShutdownCommand proto) {
        return new MetadataCommand.BeginControlledShutdown(
                proto.getBrokerId(), proto.getBrokerEpoch());
    }

    static MetadataCommand toModel(ChangeBrokerStateCommand proto) {
        return new MetadataCommand.ChangeBrokerState(
                proto.getBrokerId(),
                proto.getBrokerEpoch(),
                proto.getReadOnly(),
                new TreeSet<>(DirectoryIdTranslator.toModels(proto.getSlowDirectoryIdsList())),
                new TreeSet<>(DirectoryIdTranslator.toModels(proto.getOfflineDirectoryIdsList())));
    }

    static RegisterBroker toProto(MetadataCommand.RegisterBroker command) {
        RegisterBroker.Builder proto =
                RegisterBroker.newBuilder()
                        .setBrokerId(command.brokerId())
                        .setIncarnationId(DirectoryIdTranslator.toProto(command.incarnationId()))
                        .addAllEndpoints(EndpointTranslator.toProtos(command.endpoints()))
                        .setRack(command.rack().orElse(""))
                        .setMinFeatureLevel(command.minFeatureLevel())
                        .setMaxFeatureLevel(command.maxFeatureLevel())
                        .setSoftwareVersion(command.softwareVersion())
                        .setReplaceLostDisk(command.replaceLostDisk());
        command.replaces().ifPresent(proto::setReplacesBrokerEpoch);
        for (MetadataCommand.DirectoryClaim claim : command.directories()) {
            DirectoryRegistration.Builder directory =
                    DirectoryRegistration.newBuilder()
                            .setDirectoryId(DirectoryIdTranslator.toProto(claim.id()))
                            .setSameBoot(claim.sameBoot());
            claim.storedBrokerEpoch().ifPresent(directory::setStoredBrokerEpoch);
            claim.cleanShutdownEpoch().ifPresent(directory::setCleanShutdownEpoch);
            proto.addDirectories(directory);
        }
        return proto.build();
    }

    static FenceBrokerCommand toProto(MetadataCommand.FenceBroker command) {
        return FenceBrokerCommand.newBuilder()
                .setBrokerId(command.brokerId())
                .setBrokerEpoch(command.brokerEpoch())
                .setDecidedTerm(command.decidedTerm())
                .build();
    }

    static UnfenceBrokerCommand toProto(MetadataCommand.UnfenceBroker command) {
        return UnfenceBrokerCommand.newBuilder()
                .setBrokerId(command.brokerId())
                .setBrokerEpoch(command.brokerEpoch())
                .setDecidedTerm(command.decidedTerm())
                .build();
    }

    static BeginControlledShutdownCommand toProto(MetadataCommand.BeginControlledShutdown command) {
        return BeginControlledShutdownCommand.newBuilder()
                .setBrokerId(command.brokerId())
                .setBrokerEpoch(command.brokerEpoch())
                .build();
    }

    static ChangeBrokerStateCommand toProto(MetadataCommand.ChangeBrokerState command) {
        return ChangeBrokerStateCommand.newBuilder()
                .setBrokerId(command.brokerId())
                .setBrokerEpoch(command.brokerEpoch())
                .setReadOnly(command.readOnly())
                .addAllSlowDirectoryIds(DirectoryIdTranslator.toProtos(command.slow()))
                .addAllOfflineDirectoryIds(DirectoryIdTranslator.toProtos(command.offline()))
                .build();
    }
}
