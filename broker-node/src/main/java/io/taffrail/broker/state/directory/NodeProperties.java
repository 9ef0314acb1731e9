// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Content of the file {@code node.properties}, which identifies the directory. Written when it is
 * formatted, when the node joins its cluster, and when the cluster's feature level rises.
 *
 * @param formatVersion format of the whole directory. It is the highest feature level that the
 *     node's cluster has reached, so that software without that level refuses the directory. On the
 *     controllers of a migrated cluster, it is at least {@link FeatureLevel#MIGRATION}
 * @param clusterId empty until the node has joined a cluster
 */
record NodeProperties(
        int formatVersion, int nodeId, DirectoryId directoryId, Optional<String> clusterId) {
    /**
     * Newest format that this version reads. Stored data: a directory keeps format 1 to 4 until the
     * first metadata after the migration.
     */
    static final int FORMAT_VERSION = FeatureLevel.MAX;

    static final String FILE_NAME = "node.properties";

    private static final String KIND = "taffrail-node 1";

    /**
     * Returns the properties of a directory that is being formatted. A lower format version thus
     * shows that an older build wrote a directory.
     */
    static NodeProperties format(int nodeId, DirectoryId directoryId) {
        return new NodeProperties(FeatureLevel.SERVED, nodeId, directoryId, Optional.empty());
    }

    NodeProperties withFormatVersion(int version) {
        return new NodeProperties(version, nodeId, directoryId, clusterId);
    }

    NodeProperties withClusterId(String id) {
        return new NodeProperties(formatVersion, nodeId, directoryId, Optional.of(id));
    }

    /** Writes the file. The file and its directory are durable when this returns. */
    void write(FileSystem files, Path dataDirectory) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add("format_version " + formatVersion);
        lines.add("node_id " + nodeId);
        lines.add("directory_id " + directoryId);
        clusterId.ifPresent(id -> lines.add("cluster_id " + id));
        file(files, dataDirectory).replace(lines);
    }

    /**
     * Reads the file, or returns empty if there is none.
     *
     * @throws DamagedFileException if the content is not what was written
     * @throws DataDirectoryException if the format is newer than this version reads
     */
    static Optional<NodeProperties> read(FileSystem files, Path dataDirectory) throws IOException {
        SmallFile file = file(files, dataDirectory);
        Optional<List<String>> lines = file.read();
        if (lines.isEmpty()) {
            return Optional.empty();
        }
        FileFields fields = FileFields.of(file.path(), lines.get());
        long version = fields.number("format_version");
        if (version > FORMAT_VERSION) {
            throw new DataDirectoryException(
                    dataDirectory
                            + " has format version "
                            + version
                            + ", but this version of Taffrail reads only up to "
                            + FORMAT_VERSION
                            + ". Nothing was changed. Start the version that wrote it, or a later"
                            + " one");
        }
        return Optional.of(
                new NodeProperties(
                        (int) version,
                        (int) fields.number("node_id"),
                        fields.parsed("directory_id", DirectoryId::parse),
                        fields.optional("cluster_id")));
    }

    private static SmallFile file(FileSystem files, Path dataDirectory) {
        return new SmallFile(files, dataDirectory.resolve(FILE_NAME), KIND);
    }
}
