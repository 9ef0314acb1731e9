// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

/**
 * Numbers of replicas for which a node has room.
 *
 * @param broker replicas on the node itself: {@code broker.max.replicas}
 * @param cluster replicas in the metadata, which every node holds: {@code cluster.max.replicas}
 */
public record ReplicaLimits(int broker, int cluster) {
    private static final long OPEN_REPLICA_BYTES = 16 << 10; // ManyPartitionsTest measures 11 KB
    private static final long METADATA_BYTES = 1 << 10;

    /** Returns the limits that give 3/16 of a heap to open replicas, and 1/16 to the metadata. */
    public static ReplicaLimits ofHeap(long heapBytes) {
        long sixteenth = heapBytes / 16;
        return new ReplicaLimits(
                (int) Math.min(Integer.MAX_VALUE, 3 * sixteenth / OPEN_REPLICA_BYTES),
                (int) Math.min(Integer.MAX_VALUE, sixteenth / METADATA_BYTES));
    }
}
