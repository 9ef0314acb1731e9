// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.logstore.files.SpareFile;
import io.taffrail.model.cluster.DirectoryId;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Creates and formats a node's data directory, and keeps other users of the machine out of it. It
 * refuses to format a directory that has data but no {@code node.properties}, because that one has
 * lost its identity or does not belong to Taffrail.
 */
record DirectoryFormat(FileSystem files, Path directory) {
    /**
     * Files that an empty directory may contain: what a crash during formatting leaves, what a new
     * file system holds, and a store that was mounted or copied here.
     */
    private static final Set<String> MEANS_NOTHING =
            Set.of(
                    DataDirectoryLock.FILE_NAME,
                    BrokerState.FILE_NAME,
                    BrokerState.FILE_NAME + SmallFile.UNFINISHED_SUFFIX,
                    NodeProperties.FILE_NAME + SmallFile.UNFINISHED_SUFFIX,
                    DataDirectory.TIER,
                    SpareFile.FILE_NAME,
                    RaftDiskReserve.FILE_NAME,
                    "lost+found");

    /** Creates the directory if it is missing. It is durable when this returns. */
    void make() throws IOException {
        make(directory);
    }

    private void make(Path path) throws IOException {
        Path parent = path.getParent();
        if (files.exists(path)) {
            syncIfAllowed(parent); // it may be new, and not durable yet
            return;
        }
        make(parent);
        files.createPrivateDirectory(path);
        files.syncDirectory(parent);
    }

    private void syncIfAllowed(Path parent) throws IOException {
        try {
            if (parent != null) {
                files.syncDirectory(parent);
            }
        } catch (AccessDeniedException e) {
            // This user has no access to the parent, and so cannot have created anything in it.
        }
    }

    /**
     * Closes a directory that an operator or an earlier release has made to other users. If it has
     * another owner, as the root of a volume does, closes what is in it.
     */
    void closeToOthers() throws IOException {
        if (!files.closeToOthers(directory)) {
            files.list(directory).forEach(files::closeToOthers);
        }
    }

    /** Returns the identity of the directory. Formats the directory if it is empty. */
    NodeProperties readOrFormat(int nodeId, HostMachine machine) throws IOException {
        Optional<NodeProperties> existing = NodeProperties.read(files, directory);
        if (existing.isPresent()) {
            return existing.get();
        }
        requireEmpty();
        BrokerState.NEW.write(files, directory);
        NodeProperties made = NodeProperties.format(nodeId, new DirectoryId(machine.newId()));
        made.write(files, directory); // last: this file marks the directory as formatted
        return made;
    }

    private void requireEmpty() throws IOException {
        List<String> found =
                files.list(directory).stream()
                        .map(entry -> entry.getFileName().toString())
                        .filter(name -> !MEANS_NOTHING.contains(name) && !name.startsWith("."))
                        .toList();
        if (!found.isEmpty()) {
            throw new DataDirectoryException(
                    directory
                            + " has no "
                            + NodeProperties.FILE_NAME
                            + ", but is not empty: it contains "
                            + String.join(", ", found)
                            + ". Either it does not belong to Taffrail, or that file was lost."
                            + " Nothing was changed. Set data.dir to an empty directory, or"
                            + " restore "
                            + NodeProperties.FILE_NAME
                            + " from a backup");
        }
    }
}
