// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.util.Optional;

/**
 * Gives a controller what it needs from the node that runs it. Above all, the node stores the id
 * and the feature level of its cluster outside Raft's own folder, and reads them before everything
 * else. It also frees disk space for Raft, and asks the other nodes for their builds before a
 * migration.
 */
public interface ControllerHost {
    /**
     * Stores that the node belongs to this cluster. Durable when this method returns. Does nothing
     * if it is stored already.
     *
     * @throws IOException if it cannot be written, or if the node belongs to another cluster
     */
    void belongTo(String clusterId) throws IOException;

    /**
     * Stores that the cluster has reached a feature level. Software that does not support it will
     * refuse to start with this node's data. Durable when this method returns.
     */
    void reached(int featureLevel) throws IOException;

    /**
     * Asks the other nodes for their builds, and returns why the cluster must not be migrated now.
     * Blocks for seconds if a node does not answer.
     */
    Optional<String> obstacleToMigration(MetadataImage image);

    /** Returns the format version of the node's data. Does not block. */
    int format();

    /**
     * Raises the format version of the node's data above the cluster's feature level, so that older
     * software refuses it. Durable when this method returns.
     */
    void raiseFormat(int version) throws IOException;

    /**
     * Frees space, if the disk is full and the node holds some, before Raft writes entries of this
     * size or a small file. Any thread may call it. Blocks.
     */
    void makeRoom(long bytes);
}
