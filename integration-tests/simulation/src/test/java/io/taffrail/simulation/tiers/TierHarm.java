// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.faults.PlacementHarm;
import io.taffrail.testsupport.PowerCut;
import java.time.Duration;
import java.util.List;
import java.util.function.IntSupplier;

/** Faults for tiered topics. Each method runs {@code happened} if its fault has had an effect. */
public final class TierHarm {
    private static final Duration FALLING_BEHIND = Duration.ofSeconds(6);
    private static final Duration LATEST_COMMIT = Duration.ofSeconds(2);
    private static final Duration HANGING = Duration.ofSeconds(6);

    private final SimCluster cluster;
    private final SimChance chance;

    public TierHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    private SimBucket bucket() {
        return SimTiers.of(cluster).bucket();
    }

    /** Ends a fault after a while. It has happened if {@code effects} has risen by then. */
    private void during(String what, IntSupplier effects, Runnable end, Runnable happened) {
        int before = effects.getAsInt();
        cluster.world().note(what);
        chance.undo(() -> {
            cluster.world().note("no longer: " + what);
            end.run();
            if (effects.getAsInt() > before) {
                happened.run();
            }
        });
    }

    public void stopStore(Runnable happened) {
        bucket().down(true);
        during("the store is down", bucket()::failures, () -> bucket().down(false), happened);
    }

    public void failRequests(Runnable happened) {
        bucket().failShare(0.3);
        during(
                "the store fails some requests",
                bucket()::failures,
                () -> {
                    bucket().failShare(0);
                    chance.undo(bucket()::finishLatePuts);
                },
                happened);
    }

    public void damageDownloads(Runnable happened) {
        bucket().damageShare(0.3);
        during(
                "downloads are damaged",
                bucket()::damagedDownloads,
                () -> bucket().damageShare(0),
                happened);
    }

    public void delayPuts(Runnable happened) {
        cluster.world().note("PUTs are late");
        bucket().holdPuts(true);
        cluster.world()
                .scheduler()
                .after(
                        chance.some(Duration.ofSeconds(1)),
                        () -> {
                            bucket().holdPuts(false);
                            chance.undo(() -> {
                                if (bucket().finishLatePuts() > 0) {
                                    happened.run();
                                }
                            });
                        });
    }

    public void delayCommits(Runnable happened) {
        SimTiers.of(cluster).lateCommits().repeat();
        SimTiers.of(cluster).lateCommits().hold(chance.some(LATEST_COMMIT), happened);
    }

    /** Lets a leader's next task in the store wait until another broker may have uploaded. */
    public void hangUploads(PlacementHarm places, Runnable happened) {
        List<PartitionEntry> led =
                SimTiers.of(cluster).invariants().partitions().stream()
                        .filter(entry -> entry.leader().isPresent())
                        .toList();
        if (led.isEmpty()) {
            return;
        }
        PartitionEntry entry = chance.oneOf(led);
        cluster.brokers().get(entry.leader().getAsInt()).hangUploads(HANGING);
        cluster.world()
                .scheduler()
                .after(chance.some(HANGING.dividedBy(3)), () -> places.elect(entry, happened));
    }

    public void leaveStaleReplica(Runnable happened) {
        leaveStaleReplica(chance.some(FALLING_BEHIND), happened);
    }

    /** Lets the last commits of the former leaders arrive when a stale replica leads. */
    public void commitAfterUncleanElection(Runnable happened) {
        if (cluster.brokers().stream().allMatch(SimBroker::isUp) && cluster.isWhole()) {
            Duration absence = FALLING_BEHIND.dividedBy(2);
            leaveStaleReplica(absence, () -> {});
            cluster.world()
                    .scheduler()
                    .after(
                            absence.minusSeconds(1),
                            () ->
                                    SimTiers.of(cluster)
                                            .lateCommits()
                                            .hold(FALLING_BEHIND, happened));
        }
    }

    private void leaveStaleReplica(Duration absence, Runnable happened) {
        SimBroker stale = chance.oneOf(cluster.brokers());
        stale.kill();
        cluster.world()
                .scheduler()
                .after(
                        absence,
                        () -> {
                            for (SimBroker other : cluster.brokers()) {
                                if (other != stale) {
                                    other.kill();
                                    cluster.world().scheduler().after(FALLING_BEHIND, other::start);
                                }
                            }
                            stale.start();
                            happened.run();
                        });
    }

    public void cutAllPower(Runnable happened) {
        for (SimBroker broker : cluster.brokers()) {
            broker.cutPower(chance.oneOf(List.of(PowerCut.values())));
            cluster.world().scheduler().after(chance.some(Duration.ofSeconds(2)), broker::start);
        }
        happened.run();
    }
}
