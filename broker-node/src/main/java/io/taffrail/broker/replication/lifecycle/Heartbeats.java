// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.api.internal.v1.LeftOutTime;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.broker.ClusterClock;
import io.taffrail.broker.state.metadata.ClusterState;
import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.ClockTolerance;

/**
 * Builds this broker's heartbeats, and passes the clocks in their answers to its {@link
 * ClusterClock} (P16). Belongs to the thread of the session.
 */
final class Heartbeats {
    private final ClusterState cluster;
    private final ClusterClock clock;
    private long reportedTimeMs; // in the last heartbeat of this session, or 0

    Heartbeats(ClusterState cluster, ClusterClock clock) {
        this.cluster = cluster;
        this.clock = clock;
    }

    Heartbeat next(BrokerLifecycle.Health now, boolean leaving) {
        reportedTimeMs = clock.systemMs();
        Heartbeat.Builder heartbeat =
                Heartbeat.newBuilder()
                        .setApplied(MetadataTranslator.toProto(cluster.image().version()))
                        .setRecovered(now.recovered())
                        .setApplying(now.applying())
                        .setReadOnly(now.readOnly())
                        .setDiskHung(now.diskHung())
                        .setWallTimeMs(reportedTimeMs)
                        .setShuttingDown(leaving);
        clock.retention()
                .leftOut()
                .ifPresent(own ->
                        heartbeat
                                .getLeftOutBuilder()
                                .setTotalMs(own.totalMs())
                                .setAgeMs(own.ageMs()));
        now.slowDirectories()
                .forEach(id -> heartbeat.addSlowDirectoryIds(DirectoryIdTranslator.toProto(id)));
        now.offlineDirectories()
                .forEach(id -> heartbeat.addOfflineDirectoryIds(DirectoryIdTranslator.toProto(id)));
        heartbeat.addAllUnreachableBrokerIds(now.unreachableBrokers());
        return heartbeat.build();
    }

    /** The answer to a registration may have medians for a vote from before a step of the clock. */
    void onNewSession() {
        reportedTimeMs = 0;
    }

    void followClocks(SessionResponse response) {
        // The medians are relative to the last heartbeat, so they are void after a pause or a step,
        // and before the first one.
        long roundTripMs = Math.abs(clock.systemMs() - reportedTimeMs);
        if (response.hasClocks() && roundTripMs <= ClockTolerance.MS / 2) {
            clock.follow(
                    response.getClocks().getLowerLeadMs(),
                    response.getClocks().getUpperLeadMs(),
                    roundTripMs);
            LeftOutTime others = response.getClocks().getLeftOut();
            clock.retention()
                    .inherit(new RetentionClock.LeftOut(others.getTotalMs(), others.getAgeMs()));
        }
    }
}
