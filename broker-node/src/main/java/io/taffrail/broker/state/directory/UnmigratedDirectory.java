// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Data directory that was last used in a cluster below {@link FeatureLevel#SERVED} (P31). Unlike
 * {@link DataDirectory#open}, finding it takes no lock and changes no file.
 */
public record UnmigratedDirectory(
        Path path, int nodeId, DirectoryId directoryId, int featureLevel) {
    /** Returns empty if the directory is missing, has joined no cluster, or needs no migration. */
    public static Optional<UnmigratedDirectory> find(FileSystem files, Path directory)
            throws DataDirectoryException {
        Path path = directory.toAbsolutePath().normalize();
        try {
            if (!files.isDirectory(path)) {
                return Optional.empty();
            }
            return NodeProperties.read(files, path)
                    .filter(stored -> stored.clusterId().isPresent())
                    .filter(stored -> stored.formatVersion() < FeatureLevel.SERVED)
                    .map(stored ->
                            new UnmigratedDirectory(
                                    path,
                                    stored.nodeId(),
                                    stored.directoryId(),
                                    stored.formatVersion()));
        } catch (IOException e) {
            throw DataDirectory.forPeople(path, e);
        }
    }

    /** Returns the folder of Raft's state, which exists only on controllers. */
    public Path raftDirectory() {
        return path.resolve(DataDirectory.RAFT);
    }
}
