// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.taffrail.api.v1.Opened;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;

/**
 * Builds the {@code Opened} message for a client that writes to a partition which this broker
 * leads. The message names the leader, its epoch, and the limits for batches and requests.
 */
final class ProduceOpenedTranslator {
    private final int brokerId;
    private final ClusterView cluster;
    private final ProduceLimits limits;

    ProduceOpenedTranslator(int brokerId, ClusterView cluster, ProduceLimits limits) {
        this.brokerId = brokerId;
        this.cluster = cluster;
        this.limits = limits;
    }

    /**
     * Returns the current description of a partition that this broker leads.
     *
     * @param producerId id that the client sent, or 0 if it sent none
     */
    Opened toProto(PartitionLeader leader, long producerId) {
        MetadataImage image = cluster.image();
        return Opened.newBuilder()
                .setTopicId(leader.partition().topicId().toString())
                .setClusterId(cluster.clusterId())
                .setLeaderId(brokerId)
                .setLeaderAddress(
                        image.broker(brokerId)
                                .flatMap(BrokerEntry::apiAddress)
                                .map(HostPort::toString)
                                .orElse(""))
                .setLeaderEpoch(leader.leaderEpoch())
                .setPartitionCount(leader.partitionCount())
                .setMaxBatchBytes(leader.config().maxMessageBytes())
                .setMaxInFlight(limits.maxInFlight())
                .setIdleIntervalMs((int) limits.idleInterval().toMillis())
                .setFeatureLevel(image.featureLevel())
                .setUsesAppendTime(leader.config().givesAppendTime())
                .setProducerId(producerId)
                .build();
    }
}
