// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.PartitionLog;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Numbers about the replicas of this broker, for metrics and readiness. Thread-safe. */
public final class ReplicaCounts {
    private final int brokerId;
    private final ReplicaMap replicas;
    private final MaintenanceQueue<LocalReplica> resized;

    // Guarded by this
    private final Map<LocalReplica, Long> countedBytes = new HashMap<>();
    private long logBytes;

    ReplicaCounts(int brokerId, ReplicaMap replicas, MaintenanceQueue<LocalReplica> resized) {
        this.brokerId = brokerId;
        this.replicas = replicas;
        this.resized = resized;
    }

    /** Returns the number of replicas on this broker. */
    public int all() {
        return replicas.all().size();
    }

    /** Returns the number of partitions that this broker leads. */
    public int leading() {
        return count(replica -> replica.leader().isPresent());
    }

    /** Returns the state of the partitions that this broker leads, each of them once. */
    public Collection<LeaderPartitionStats> led() {
        // By name, because a deleted topic may be seen together with its successor of that name.
        Map<String, LeaderPartitionStats> led = new HashMap<>();
        for (LocalReplica replica : replicas.all()) {
            replica.leader()
                    .map(leader -> LeaderPartitionStats.of(replica.entry(), leader))
                    .ifPresent(each -> led.put(each.partition().toString(), each));
        }
        return led.values();
    }

    /**
     * Returns the number of replicas that are outside the ISR of their leader although they belong
     * in it. Replicas that are being added do not count.
     */
    public int notInSync() {
        return count(replica ->
                replica.entry().leader().isPresent()
                        && !replica.entry().isr().contains(brokerId)
                        && !replica.entry().adding().contains(brokerId));
    }

    /** Returns the number of logs that are damaged, or could not be opened. */
    public int offline() {
        return count(replica -> replica.health().isBroken());
    }

    /**
     * Returns the error of a log that could not be opened although it is neither damaged nor lost.
     */
    public Optional<String> openingFailure() {
        return replicas.all().stream()
                .filter(replica -> replica.log().isEmpty() && !replica.health().reported())
                .flatMap(replica ->
                        replica.unavailable().map(why -> replica.partition() + ": " + why).stream())
                .findFirst();
    }

    private int count(Predicate<LocalReplica> which) {
        return (int) replicas.all().stream().filter(which).count();
    }

    /** Returns the number of bytes that were read and verified when the logs were opened. */
    public long verifiedBytes() {
        return logs().mapToLong(log -> log.recoveryReport().bytesScanned()).sum();
    }

    /** Returns the size of all logs in bytes. */
    public synchronized long logBytes() {
        resized.pass(replica -> {
            forget(replica);
            long bytes = replica.log().map(PartitionLog::sizeBytes).orElse(0L);
            countedBytes.put(replica, bytes);
            logBytes += bytes;
            return MaintenanceQueue.WHEN_WOKEN;
        });
        return logBytes;
    }

    /** Takes a replica out of {@link #logBytes}. */
    synchronized void forget(LocalReplica replica) {
        logBytes -= countedBytes.getOrDefault(replica, 0L);
        countedBytes.remove(replica);
    }

    private Stream<PartitionLog> logs() {
        return replicas.all().stream().flatMap(replica -> replica.log().stream());
    }
}
