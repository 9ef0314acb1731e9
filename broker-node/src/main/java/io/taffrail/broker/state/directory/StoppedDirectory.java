// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep;
import io.taffrail.logstore.inspect.LogWalk;
import io.taffrail.logstore.inspect.SegmentFile;
import io.taffrail.logstore.journal.JournalReplay;
import io.taffrail.logstore.recovery.LossSuspicion;
import io.taffrail.logstore.segment.IndexVerifier;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Opens a stopped node's data directory for the disaster recovery of a cluster ({@code taffrail
 * recovery}, P24), and reports which logs and metadata it holds. The directory is locked while it
 * is open. Unlike {@link DataDirectory}, opening it formats nothing and keeps the mark of a clean
 * stop. Not thread-safe.
 */
public final class StoppedDirectory implements Closeable {
    private static final String NEXT_RAFT = DataDirectory.RAFT + ".next";

    private final FileSystem files;
    private final Path path;
    private final HostMachine machine;
    private final Closeable lock;
    private final BrokerState state;
    private NodeProperties properties;

    private StoppedDirectory(FileSystem files, Path path, HostMachine machine, Closeable lock)
            throws IOException {
        this.files = files;
        this.path = path;
        this.machine = machine;
        this.lock = lock;
        this.properties = NodeProperties.read(files, path).orElseThrow();
        this.state = BrokerState.read(files, path);
        if (properties.clusterId().isEmpty()) {
            throw new DataDirectoryException(
                    path
                            + " has never joined a cluster, so it holds nothing to recover. Leave this node out");
        }
    }

    /**
     * Opens the directory.
     *
     * @throws IOException if it is not the data directory of a cluster's node, is damaged, or is in
     *     use
     */
    public static StoppedDirectory open(FileSystem files, Path directory, HostMachine machine)
            throws IOException {
        Path path = directory.toAbsolutePath().normalize();
        if (!files.isDirectory(path) || !files.exists(path.resolve(NodeProperties.FILE_NAME))) {
            throw new DataDirectoryException(
                    path
                            + " is not a data directory, because it has no "
                            + NodeProperties.FILE_NAME
                            + ". Name the data.dir of the node");
        }
        Closeable lock = machine.lock(path);
        try {
            return new StoppedDirectory(files, path, machine, lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    public Path path() {
        return path;
    }

    public int nodeId() {
        return properties.nodeId();
    }

    public DirectoryId directoryId() {
        return properties.directoryId();
    }

    public String clusterId() {
        return properties.clusterId().orElseThrow();
    }

    /** Returns the folder of Raft's state, which exists only on controllers. */
    public Path raftDirectory() {
        return path.resolve(DataDirectory.RAFT);
    }

    /**
     * Returns the report on this directory. Replays the journal, and reads the end of each log.
     *
     * @param controllerVersion last entry in {@link #raftDirectory}
     */
    public SurvivingNodeReport report(Optional<MetadataVersion> controllerVersion, long nowMs)
            throws IOException {
        JournalReplay.run(files, path, path.resolve(DataDirectory.LOGS));
        List<SurvivingNodeReport.Log> logs = new ArrayList<>();
        for (Path directory : files.list(path.resolve(DataDirectory.LOGS))) {
            Optional<TopicPartition> partition = partitionOf(directory);
            if (partition.isPresent() && LogFiles.isLog(files, directory)) {
                logs.add(extent(new LogFiles(files, directory, partition.get())));
            }
        }
        return new SurvivingNodeReport(
                clusterId(),
                nodeId(),
                directoryId(),
                properties.formatVersion(),
                nowMs,
                controllerVersion,
                state.epoch(),
                state.appliedMetadata(),
                logs);
    }

    private static Optional<TopicPartition> partitionOf(Path directory) {
        try {
            return Optional.of(
                    TopicPartition.parseDirectoryName(directory.getFileName().toString()));
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // a stray, or not a log
        }
    }

    /**
     * Finds the last valid entry. The search begins at the last record that is known to be on disk.
     * It goes back by segments if that record is lost.
     */
    private static SurvivingNodeReport.Log extent(LogFiles log) throws IOException {
        long start = log.logStartOffset();
        List<Long> from = new ArrayList<>();
        log.segments().forEach(segment -> from.add(segment.baseOffset()));
        from.add(Math.max(0, log.knownDurableEndOffset() - 1));
        boolean damaged =
                LossSuspicion.lossIn(log.files(), log.directory()).isPresent()
                        || from.get(0) > start
                        || hasGap(log);
        long end = start;
        int epoch = -1;
        for (int i = from.size() - 1; i >= 0 && epoch < 0; i--) {
            try (LogWalk walk = new LogWalk(log, from.get(i))) {
                for (Optional<LogStep> step = walk.next(); step.isPresent(); step = walk.next()) {
                    if (step.get() instanceof LogStep.Entry entry) {
                        end = Math.max(start, entry.endOffset());
                        epoch = RecordBatchLayout.leaderEpoch(entry.buffer(), entry.at());
                    } else if (step.get() instanceof LogStep.Damage bytes) {
                        damaged |= !bytes.isUnfinishedAppend();
                    } else if (step.get() instanceof LogStep.Misplaced) {
                        damaged = true;
                    }
                }
            }
        }
        return new SurvivingNodeReport.Log(
                log.partition(),
                start,
                end,
                epoch,
                damaged || end < log.knownDurableEndOffset(),
                TierMarkFile.read(log.files(), log.directory()));
    }

    /** Returns whether a segment is missing or short. Reads only those without a matching index. */
    private static boolean hasGap(LogFiles log) throws IOException {
        List<SegmentFile> segments = log.segments();
        for (int i = 0; i + 1 < segments.size(); i++) {
            SegmentFile segment = segments.get(i);
            long next = segments.get(i + 1).baseOffset();
            OptionalLong indexed =
                    IndexVerifier.claimedEndOffset(
                            log.files(), log.directory(), segment.baseOffset(), segment.bytes());
            if (indexed.isPresent()
                    ? indexed.getAsLong() != next
                    : !hasLastEntry(log, segment, next)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasLastEntry(LogFiles log, SegmentFile segment, long endOffset)
            throws IOException {
        try (LogWalk walk = new LogWalk(log, endOffset - 1)) {
            Optional<LogStep> step = walk.next().isPresent() ? walk.next() : Optional.empty();
            return step.filter(found ->
                            found instanceof LogStep.Entry && found.segment().equals(segment))
                    .isPresent();
        }
    }

    /** Writer of Raft's folder for the recovered cluster. */
    public interface RaftWriter {
        /** Creates the folder, which must be durable afterwards. */
        void write(Path folder) throws IOException;
    }

    /**
     * Binds the directory to the recovered cluster. After a crash, it belongs either to the former
     * cluster as before, or to the new one. {@link #replaceRaft} must follow.
     *
     * @param raft writer of the new state, if this node is the first controller
     */
    public void moveTo(UUID clusterId, Optional<RaftWriter> raft) throws IOException {
        deleteTree(path.resolve(NEXT_RAFT)); // of an attempt that was interrupted
        if (raft.isPresent()) {
            raft.get().write(path.resolve(NEXT_RAFT));
        }
        files.syncDirectory(path);
        NodeProperties moved = properties.withClusterId(clusterId.toString());
        moved.write(files, path);
        properties = moved;
        if (state.epoch().isPresent()) {
            // The reports already show what earlier restarts of the machine have lost (P21).
            state.registered(
                            state.epoch().getAsLong(),
                            machine.bootId(),
                            machine.diskAttachment(path))
                    .write(files, path);
        }
    }

    /**
     * Sets Raft's folder of the former cluster aside, and puts the new one in its place. Until
     * then, a controller refuses to start here. Can be repeated at any later time.
     */
    public void replaceRaft(String formerClusterId) throws IOException {
        Path aside = path.resolve(DataDirectory.RAFT + "." + formerClusterId);
        if (files.exists(raftDirectory())
                && !files.exists(aside)
                && !files.exists(raftDirectory().resolve(clusterId()))) {
            files.rename(raftDirectory(), aside);
            files.syncDirectory(path);
        }
        if (files.exists(path.resolve(NEXT_RAFT))) {
            files.rename(path.resolve(NEXT_RAFT), raftDirectory());
        }
        files.syncDirectory(path);
    }

    private void deleteTree(Path tree) throws IOException {
        if (!files.exists(tree)) {
            return;
        }
        if (files.isDirectory(tree)) {
            for (Path entry : files.list(tree)) {
                deleteTree(entry);
            }
        }
        files.delete(tree);
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
