// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.grpc.Status;
import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.EndpointTranslator;
import io.taffrail.api.internal.v1.DirectoryRegistration;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Builds the requests with which this process registers as a broker, and interprets their refusals
 * (P1). Belongs to the thread of the session.
 */
final class RegistrationRequests {
    private final BrokerIdentity identity;
    private final DataDirectory directory;
    private OptionalLong replaces; // epoch of the registration that this process replaces

    RegistrationRequests(BrokerIdentity identity, DataDirectory directory) {
        this.identity = identity;
        this.directory = directory;
        this.replaces = directory.brokerEpoch();
    }

    RegisterBroker next() {
        DirectoryRegistration.Builder registration =
                DirectoryRegistration.newBuilder()
                        .setDirectoryId(DirectoryIdTranslator.toProto(directory.directoryId()))
                        .setSameBoot(directory.sameBoot());
        directory.brokerEpoch().ifPresent(registration::setStoredBrokerEpoch);
        directory
                .cleanMark()
                .map(CleanShutdownMarker::brokerEpoch)
                .ifPresent(registration::setCleanShutdownEpoch);
        RegisterBroker.Builder builder =
                RegisterBroker.newBuilder()
                        .setClusterId(directory.clusterId().orElse(""))
                        .setBrokerId(identity.brokerId())
                        .setIncarnationId(
                                DirectoryIdTranslator.toProto(
                                        new DirectoryId(identity.incarnationId())))
                        .setRack(identity.rack().orElse(""))
                        .addDirectories(registration)
                        .setMinFeatureLevel(FeatureLevel.SERVED)
                        .setMaxFeatureLevel(FeatureLevel.MAX)
                        .setSoftwareVersion(identity.softwareVersion())
                        .setMaxBrokerReplicas(identity.limits().broker())
                        .setMaxClusterReplicas(identity.limits().cluster())
                        .putAllTopicDefaults(identity.topicDefaults().toStore(Map.of()))
                        .setReplacesBrokerEpoch(replaces.orElse(0));
        identity.endpoints()
                .forEach(endpoint -> builder.addEndpoints(EndpointTranslator.toProto(endpoint)));
        return builder.build();
    }

    /**
     * Returns whether the controller refused the registration because another one must be replaced,
     * and stores that one for the next attempt. A process must name the registration that it
     * replaces, so that a late message of a dead process replaces nothing (P1).
     */
    boolean learnsWhatToReplace(Optional<LogFailure> said) {
        OptionalLong present =
                said.filter(failure -> failure.error() == LogError.STALE_EPOCH)
                        .map(failure -> failure.metadata().get("current_epoch"))
                        .filter(epoch -> epoch.matches("[0-9]{1,18}"))
                        .map(epoch -> OptionalLong.of(Long.parseLong(epoch)))
                        .orElse(OptionalLong.empty());
        if (present.isEmpty() || present.equals(replaces)) {
            return false;
        }
        replaces = present;
        return true;
    }

    /** Returns the message for an operator if no controller will ever accept this broker. */
    String explainRefusal(int controller, Status status) {
        return "controller %d refuses this broker, whose data is in %s: %s%s"
                .formatted(
                        controller,
                        directory.path(),
                        status.getDescription(),
                        needsMigration(status) ? ". " + adviceInOlderCluster() : "");
    }

    /**
     * Advises against a second migration if this node has had one. The abandoned log of its
     * controller could win the election, and replace the history of the others.
     */
    private String adviceInOlderCluster() {
        return directory.clusterId().isPresent() && directory.formatVersion() >= FeatureLevel.SERVED
                ? "This node was migrated, but its cluster has been rolled back since. Put this node's copy back too, or empty its data directory. Do not upgrade the others before that"
                : FeatureLevel.MIGRATION_STEPS;
    }

    /**
     * Returns whether the controller of an earlier release refuses this broker's lowest level. All
     * of them begin with these words, and none gives a reason code.
     */
    private static boolean needsMigration(Status refusal) {
        return String.valueOf(refusal.getDescription())
                .matches("the cluster is at feature level [1-4],.*");
    }
}
