// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.api.internal.v1.TrafficClass;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.broker.transport.peer.PeerChannels;

/**
 * Separates replication into traffic for in-sync replicas and traffic for replicas that catch up.
 * Each class has its own stream and connection to a leader, so that replicas that catch up never
 * delay in-sync replicas.
 */
public enum ReplicationTrafficClass {
    IN_SYNC(TrafficClass.TRAFFIC_CLASS_IN_SYNC, PeerChannels.Use.IN_SYNC),
    CATCH_UP(TrafficClass.TRAFFIC_CLASS_CATCH_UP, PeerChannels.Use.CATCH_UP);

    private final TrafficClass proto;
    private final PeerChannels.Use use;

    ReplicationTrafficClass(TrafficClass proto, PeerChannels.Use use) {
        this.proto = proto;
        this.use = use;
    }

    static ReplicationTrafficClass of(ReplicationTarget target) {
        return target.isInSync() ? IN_SYNC : CATCH_UP;
    }

    TrafficClass toProto() {
        return proto;
    }

    /** Returns the kind of connection that carries this traffic. */
    PeerChannels.Use use() {
        return use;
    }
}
