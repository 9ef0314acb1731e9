// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.SpareFile;
import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Data directory of a node: its identity (P2), what the node must remember from one start to the
 * next (P3, P4, P21), and the place of its logs. Opened before everything else, by one process at a
 * time. This class does not read or write the logs.
 *
 * <p>Thread-safe. Everything that a method stores is durable when the method returns.
 */
public final class DataDirectory implements AutoCloseable {
    /** Name of the folder that is the default store of tiered topics. */
    public static final String TIER = "tier";

    static final String LOGS = "logs";
    static final String RAFT = "raft";

    private final FeatureLevelLog levelLog = new FeatureLevelLog();
    private final FileSystem files;
    private final Path path;
    private final Closeable lock;
    private final Optional<CleanShutdownMarker> cleanMark;
    private final Optional<String> runningBootId;
    private final Optional<String> diskAttachment;
    private final boolean sameBoot;
    private final boolean followsOlderBuild;
    private final StrayLogs strays;
    // Written under the lock, but read without it, because a write may hang (P10).
    private volatile NodeProperties properties;
    private volatile BrokerState state;

    private DataDirectory(
            FileSystem files,
            Path path,
            int nodeId,
            HostMachine machine,
            Clock clock,
            Closeable lock)
            throws IOException {
        this.files = files;
        this.path = path;
        this.lock = lock;
        properties = new DirectoryFormat(files, path).readOrFormat(nodeId, machine);
        requireNode(nodeId);
        new DirectoryFormat(files, path).closeToOthers(); // only now is it known to be this node's
        state = BrokerState.read(files, path);
        followsOlderBuild = !state.horizonsChecked();
        cleanMark = CleanShutdownMarker.take(files, path); // before anything else is changed (P3)
        new SpareFile(files, path).releaseIfFull(); // only a running node can free its disk
        runningBootId = machine.bootId();
        diskAttachment = machine.diskAttachment(path);
        boolean sameAttachment = // Stored data: format 1 has no disk attachment.
                state.diskAttachment().isEmpty() || diskAttachment.equals(state.diskAttachment());
        sameBoot =
                runningBootId.isPresent() && runningBootId.equals(state.bootId()) && sameAttachment;
        files.createDirectories(logsDirectory());
        files.syncDirectory(path);
        strays = StrayLogs.open(files, logsDirectory(), clock);
    }

    /**
     * Opens the directory of node {@code nodeId} on this machine, and formats it if it is missing
     * or empty.
     *
     * @throws DataDirectoryException if it belongs to another node, has a newer format, is damaged,
     *     is not empty but has no identity, is not writable, or is in use
     */
    public static DataDirectory open(FileSystem files, Path directory, int nodeId)
            throws DataDirectoryException {
        return open(files, directory, nodeId, HostMachine.LOCAL, Clock.SYSTEM);
    }

    /** Opens the directory with a machine and a clock that may be simulated. */
    public static DataDirectory open(
            FileSystem files, Path directory, int nodeId, HostMachine machine, Clock clock)
            throws DataDirectoryException {
        Path path = directory.toAbsolutePath().normalize();
        try {
            new DirectoryFormat(files, path).make();
            return openLocked(files, path, nodeId, machine, clock);
        } catch (IOException e) {
            throw forPeople(path, e);
        }
    }

    private static DataDirectory openLocked(
            FileSystem files, Path path, int nodeId, HostMachine machine, Clock clock)
            throws IOException {
        Closeable lock = machine.lock(path);
        try {
            return new DataDirectory(files, path, nodeId, machine, clock, lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private void requireNode(int nodeId) throws DataDirectoryException {
        if (properties.nodeId() != nodeId) {
            throw new DataDirectoryException(
                    path
                            + " belongs to node "
                            + properties.nodeId()
                            + ", but this is node "
                            + nodeId
                            + ". Set node.id to "
                            + properties.nodeId()
                            + ", or data.dir to this node's directory");
        }
    }

    /** Returns the id that the directory got when it was formatted. */
    public DirectoryId directoryId() {
        return properties.directoryId();
    }

    /** Returns the absolute path. */
    public Path path() {
        return path;
    }

    /**
     * Returns the directory that holds the logs, each in a directory named after its partition. It
     * exists.
     */
    public Path logsDirectory() {
        return path.resolve(LOGS);
    }

    /**
     * Returns the directory for Raft's state. It exists on controllers only, which create it
     * themselves.
     */
    public Path raftDirectory() {
        return path.resolve(RAFT);
    }

    /**
     * Returns the id of the cluster that this node joined, or empty if it has not joined one yet.
     */
    public Optional<String> clusterId() {
        return properties.clusterId();
    }

    /**
     * Binds the directory to a cluster, permanently.
     *
     * @param clusterId without spaces
     * @throws DataDirectoryException if it is bound to another cluster, or the disk fails
     */
    public synchronized void joinCluster(String clusterId) throws DataDirectoryException {
        if (!clusterId.matches("\\S+")) {
            throw new IllegalArgumentException("'" + clusterId + "' is not a valid cluster id");
        }
        if (properties.clusterId().isEmpty()) {
            NodeProperties joined = properties.withClusterId(clusterId);
            store(() -> joined.write(files, path));
            properties = joined;
        } else if (!properties.clusterId().get().equals(clusterId)) {
            throw new DataDirectoryException(
                    path
                            + " belongs to cluster "
                            + properties.clusterId().get()
                            + ", not "
                            + clusterId
                            + ". Check the controllers in this node's configuration, or set"
                            + " data.dir to an empty directory to join the other cluster");
        }
    }

    /**
     * Stores the cluster's feature level. Software that does not support this level refuses the
     * directory from then on. Does nothing if this level or a higher one is stored.
     *
     * @throws DataDirectoryException if the disk fails
     */
    public synchronized void storeFeatureLevel(int featureLevel) throws DataDirectoryException {
        raiseFormat(featureLevel);
        levelLog.reached(featureLevel);
    }

    /**
     * Raises the format version, unless it is this one or a higher one.
     *
     * @throws DataDirectoryException if the disk fails
     */
    public synchronized void raiseFormat(int version) throws DataDirectoryException {
        if (version > properties.formatVersion()) {
            NodeProperties raised = properties.withFormatVersion(version);
            store(() -> raised.write(files, path));
            properties = raised;
        }
    }

    /**
     * Returns whether a build before 2.0 was the last to open the logs before this process. The
     * format cannot tell that, because such a build stores any level that its feed brings (P31).
     */
    public boolean followsOlderBuild() {
        return followsOlderBuild;
    }

    /** Stores that this build has opened all logs. */
    public synchronized void onLogsOpened() throws DataDirectoryException {
        replace(state.withHorizonsChecked(true));
    }

    /** Returns the format version. It may be above the cluster's feature level (P31). */
    public int formatVersion() {
        return properties.formatVersion();
    }

    /** Returns the broker epoch of the last registration (P2), or empty before the first. */
    public OptionalLong brokerEpoch() {
        return state.epoch();
    }

    /**
     * Stores the broker epoch of a registration. Must be called before anything is acknowledged
     * under it (P2). After the next start, {@link #sameBoot} compares with the kernel that runs
     * now, because this registration has reported all earlier restarts to the controller.
     *
     * @throws DataDirectoryException if it is lower than the stored one, or the disk fails
     */
    public synchronized void storeBrokerEpoch(long brokerEpoch) throws DataDirectoryException {
        if (brokerEpoch < state.epoch().orElse(brokerEpoch)) {
            throw new DataDirectoryException(
                    path
                            + " was registered with broker epoch "
                            + state.epoch().getAsLong()
                            + ", but the controllers now assign "
                            + brokerEpoch
                            + ". They have lost their metadata, or belong to another cluster."
                            + " Restore the controllers' data directories, or set data.dir to an"
                            + " empty directory to join their present cluster");
        }
        replace(state.registered(brokerEpoch, runningBootId, diskAttachment));
    }

    /**
     * Returns the newest metadata for which the directories of all replicas exist (P4). After a
     * start, no older image may be accepted.
     */
    public MetadataVersion appliedMetadata() {
        return state.appliedMetadata();
    }

    /**
     * Stores the newest metadata for which the directories of all replicas exist durably (P4).
     *
     * @throws DataDirectoryException if the disk fails
     */
    public synchronized void storeAppliedMetadata(MetadataVersion version)
            throws DataDirectoryException {
        check(
                version.isAtLeast(state.appliedMetadata()),
                "metadata %s is older than %s, which was applied before",
                version,
                state.appliedMetadata());
        replace(state.applied(version));
    }

    /**
     * Returns whether, at the start, the kernel was still the one that ran when the last broker
     * epoch was stored, and the disk had not been detached since. Then only the process died, and
     * everything that it wrote is there (P21). False if that is unknown.
     */
    public boolean sameBoot() {
        return sameBoot;
    }

    /**
     * Returns the mark of the last clean stop, which this start has removed from the disk (P3). It
     * is valid only with the last epoch that the controller gave this broker and directory. The
     * caller must check that.
     */
    public Optional<CleanShutdownMarker> cleanMark() {
        return cleanMark;
    }

    /**
     * Writes the mark of a clean stop. This must be the last write, after every log was closed and
     * forced (P3).
     *
     * @throws DataDirectoryException if the disk fails
     */
    public synchronized void writeCleanMark(CleanShutdownMarker mark)
            throws DataDirectoryException {
        store(() -> mark.write(files, path));
    }

    /**
     * Sets aside the closed log in {@code logDirectory}, which must be in {@link #logsDirectory}
     * (P4).
     */
    public void renameToStray(Path logDirectory) throws IOException {
        strays.add(logDirectory.toAbsolutePath().normalize());
    }

    /**
     * Deletes a closed log that will not be needed again. Either its topic was deleted, whose id is
     * never used again, or it is damaged and about to be replaced. Blocks for as long as the disk
     * takes.
     */
    public void deleteLog(Path logDirectory) throws IOException {
        strays.remove(logDirectory);
    }

    /**
     * Puts a stray back in its place. Returns false if there is none of that name. Must be tried
     * before a new log is created (P4).
     *
     * @param logDirectoryName original name of the log's directory: {@code
     *     <topic>-<partition>.<topic id>}
     */
    public boolean restoreStray(String logDirectoryName) throws IOException {
        return strays.restore(logDirectoryName);
    }

    /** Returns all strays, the latest last. */
    public List<StrayLog> strays() {
        return strays.list();
    }

    /** Deletes the strays that are due ({@link StrayDeletionRule}), and returns them. */
    public List<StrayLog> deleteStrays(Predicate<StrayLog> isDue) throws IOException {
        return strays.delete(isDue);
    }

    /** Releases the directory for other processes. Writes nothing. */
    @Override
    public void close() throws IOException {
        lock.close();
    }

    private void replace(BrokerState next) throws DataDirectoryException {
        if (!next.equals(state)) {
            store(() -> next.write(files, path));
            state = next;
        }
    }

    private void store(Write write) throws DataDirectoryException {
        try {
            write.run();
        } catch (IOException e) {
            throw forPeople(path, e);
        }
    }

    static DataDirectoryException forPeople(Path path, IOException e) {
        if (e instanceof DataDirectoryException already) {
            return already;
        }
        if (e instanceof DamagedFileException) {
            return new DataDirectoryException(
                    e.getMessage()
                            + ". Nothing was changed. Restore the file from a backup. Or, if other nodes have"
                            + " replicas of all its partitions, set data.dir to an empty directory, which they will fill."
                            + " Keep this directory otherwise: 'taffrail log cat' still reads its logs",
                    e);
        }
        return new DataDirectoryException(
                "cannot use the data directory "
                        + path
                        + ": "
                        + e
                        + ". It must be a directory on a disk with free space, and this user must"
                        + " be allowed to read and write it",
                e);
    }

    /** Write to the disk, which may fail. */
    private interface Write {
        void run() throws IOException;
    }
}
