// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.api.v1.DeleteRecordsRequest;
import io.taffrail.api.v1.DeleteRecordsResponse;
import io.taffrail.api.v1.DeleteRecordsResult;
import io.taffrail.api.v1.DeleteRecordsTarget;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimHistory;

/** Deletes the oldest records of a partition, which every replica must then do, too (P16). */
final class RecordHarm {
    private final SimCluster cluster;
    private final SimChance chance;

    RecordHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    /** Deletes some or all of the acknowledged records. */
    void delete(Runnable happened) {
        SimHistory history = cluster.clients().history();
        int partition = chance.random().nextInt(cluster.options().partitions());
        long from = history.mayBeginAt(partition);
        int left = (int) (history.acknowledgedEnd(partition) - from);
        if (left <= 0) {
            return;
        }
        long before = from + 1 + chance.random().nextInt(left);
        history.deleting(partition, before);
        cluster.admin()
                .<DeleteRecordsResponse>ask(
                        "nothing before %d in partition %d".formatted(before, partition),
                        stub -> stub.deleteRecords(request(partition, before)),
                        answer -> deleted(partition, answer.getResults(0), happened));
    }

    private static DeleteRecordsRequest request(int partition, long before) {
        return DeleteRecordsRequest.newBuilder()
                .setSkipBackup(true)
                .addTargets(
                        DeleteRecordsTarget.newBuilder()
                                .setPartition(
                                        PartitionRef.newBuilder()
                                                .setTopic(SimCluster.TOPIC)
                                                .setPartition(partition))
                                .setBeforeOffset(before))
                .build();
    }

    private void deleted(int partition, DeleteRecordsResult result, Runnable happened) {
        if (result.hasLogStartOffset()) {
            cluster.clients().history().deleted(partition, result.getLogStartOffset());
            happened.run();
        }
    }
}
