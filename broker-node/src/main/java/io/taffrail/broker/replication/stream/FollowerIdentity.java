// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.api.internal.v1.ReplicaStreamOpen;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Identity of a follower.
 *
 * @param clusterId id of the cluster that the broker belongs to
 * @param brokerEpoch returns the epoch of the broker's current registration
 */
public record FollowerIdentity(int brokerId, Supplier<String> clusterId, LongSupplier brokerEpoch) {
    ReplicaStreamOpen streamTo(int leaderId, ReplicationTrafficClass traffic) {
        return ReplicaStreamOpen.newBuilder()
                .setClusterId(clusterId.get())
                .setBrokerId(brokerId)
                .setBrokerEpoch(brokerEpoch.getAsLong())
                .setLeaderId(leaderId)
                .setTrafficClass(traffic.toProto())
                .setChecksDigests(true)
                .build();
    }
}
