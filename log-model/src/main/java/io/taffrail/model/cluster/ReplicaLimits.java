// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

/**
 * Says how many partition replicas a node can hold open, and how many the whole cluster may have.
 * It can derive both limits from the available heap.
 *
 * @param broker replicas on the node itself: {@code broker.max.replicas}
 * @param cluster replicas in the metadata, which every node holds: {@code cluster.max.replicas}
 */
public record ReplicaLimits(int broker, int cluster) {
    private static final long OPEN_REPLICA_BYTES = 16 << 10; // ManyPartitionsTest measures 11 KB
    private static final long METADATA_BYTES = 1 << 10;

    /** Returns the limits for so much heap for open replicas, and so much for the metadata. */
    public static ReplicaLimits fitting(long replicaBytes, long metadataBytes) {
        return new ReplicaLimits(
                (int) Math.min(Integer.MAX_VALUE, replicaBytes / OPEN_REPLICA_BYTES),
                (int) Math.min(Integer.MAX_VALUE, metadataBytes / METADATA_BYTES));
    }
}
