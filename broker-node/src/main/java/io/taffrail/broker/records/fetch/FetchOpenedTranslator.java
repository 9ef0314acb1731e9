// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.Opened;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.logstore.segment.TimestampType;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;

/**
 * Builds the {@code Opened} message for a client that reads a partition on this broker. The message
 * names the leader, its epoch, the limits, and the position at which reading continues.
 */
final class FetchOpenedTranslator {
    private FetchOpenedTranslator() {}

    static Opened of(FetchServices services, ReadableLog log, long nextOffset) {
        FetchEnvironment environment = services.environment();
        ClusterView cluster = environment.cluster();
        MetadataImage image = cluster.image();
        Opened.Builder opened =
                Opened.newBuilder()
                        .setTopicId(log.partition().topicId().toString())
                        .setClusterId(cluster.clusterId())
                        .setLeaderId(environment.brokerId())
                        .setLeaderEpoch(log.leaderEpoch())
                        .setPartitionCount(log.partitionCount())
                        .setMaxBatchBytes(log.config().maxMessageBytes())
                        .setIdleIntervalMs((int) services.limits().idleInterval().toMillis())
                        .setNext(LogPositionTranslator.before(log, nextOffset))
                        .setFeatureLevel(image.featureLevel())
                        .setUsesAppendTime(log.config().timestampType() == TimestampType.APPEND);
        image.broker(environment.brokerId())
                .flatMap(BrokerEntry::apiAddress)
                .ifPresent(address -> opened.setLeaderAddress(address.toString()));
        return opened.build();
    }
}
