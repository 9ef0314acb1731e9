// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.SizeInBytes;

/**
 * Reads and writes the state of a stopped controller in Raft's folder, without a Raft server. The
 * recovery of a cluster needs this (P24).
 */
public final class StoppedControllerState {
    /**
     * Addresses in the formation of a single controller. It uses those of its configuration
     * instead.
     */
    private static final HostPort ANY_ADDRESS = HostPort.parse("localhost:0");

    private static final String LOG = RaftStorageDirectory.CURRENT_DIR_NAME;
    private static final String SNAPSHOTS = RaftStorageDirectory.STATE_MACHINE_DIR_NAME;

    private StoppedControllerState() {}

    /**
     * Returns the state after the last entry of the log, or empty if the folder has no entries or
     * the controller was removed. Entries that are not known to be committed count, because they
     * may have been.
     *
     * @throws ControllerStartException if a controller could not start with the folder
     */
    public static Optional<ControllerState> read(Path folder, RaftPeerName self)
            throws ControllerStartException {
        Optional<QuorumFormation> formation = new RaftDirectory(folder, self).open();
        if (formation.isEmpty() || formation.get().stage() == QuorumFormation.Stage.REMOVED) {
            return Optional.empty();
        }
        Path group = folder.resolve(formation.get().clusterId().toString());
        try {
            ControllerState state = replay(snapshot(group.resolve(SNAPSHOTS)), group.resolve(LOG));
            return Optional.of(state).filter(found -> !isBeforeFirstEntry(found));
        } catch (IOException | IllegalStateException e) { // Ratis throws both for damaged files
            throw new ControllerStartException(
                    "the controllers' log in " + group + " is damaged: " + e.getMessage(), e);
        }
    }

    private static boolean isBeforeFirstEntry(ControllerState state) {
        return state.image().version().equals(MetadataVersion.NONE);
    }

    /**
     * Returns the index of the last entry in a group's log or snapshots, or -1 if there is none.
     *
     * @throws IOException or {@link IllegalStateException} if the last segment is damaged
     */
    static long lastIndex(Path group) throws IOException {
        long last =
                newestSnapshot(group.resolve(SNAPSHOTS))
                        .map(file -> termIndexOf(file).getIndex())
                        .orElse(-1L);
        List<LogSegmentPath> segments = segments(group.resolve(LOG));
        for (int i = segments.size() - 1; i >= 0; i--) {
            List<LogEntryProto> entries = entries(segments.get(i));
            if (!entries.isEmpty()) {
                return Math.max(last, entries.get(entries.size() - 1).getIndex());
            }
        }
        return last;
    }

    /**
     * Returns whether snapshots have replaced all entries that name the members of a group, and the
     * file with the last of these entries is missing or damaged.
     */
    static boolean hasLostMembers(Path group) throws IOException {
        if (snapshots(group.resolve(SNAPSHOTS)).isEmpty()
                || namesMembers(group.resolve(LOG).resolve(RaftDirectory.CONFIGURATION))) {
            return false;
        }
        for (LogSegmentPath segment : segments(group.resolve(LOG))) {
            if (entries(segment).stream().anyMatch(LogEntryProto::hasConfigurationEntry)) {
                return false;
            }
        }
        return true;
    }

    private static boolean namesMembers(Path file) {
        try {
            return LogEntryProto.parseFrom(Files.readAllBytes(file))
                            .getConfigurationEntry()
                            .getPeersCount()
                    > 0;
        } catch (IOException e) {
            return false;
        }
    }

    static Optional<Path> newestSnapshot(Path folder) throws IOException {
        return snapshots(folder).stream()
                .max(Comparator.comparing(StoppedControllerState::termIndexOf));
    }

    static List<Path> snapshots(Path folder) throws IOException {
        return list(folder).stream()
                .filter(file ->
                        SimpleStateMachineStorage.SNAPSHOT_REGEX
                                .matcher(file.getFileName().toString())
                                .matches())
                .toList();
    }

    private static TermIndex termIndexOf(Path snapshot) {
        return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile());
    }

    private static List<LogSegmentPath> segments(Path folder) throws IOException {
        return list(folder).stream()
                .map(LogSegmentPath::matchLogSegment)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
    }

    private static List<LogEntryProto> entries(LogSegmentPath segment) throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        LogSegment.readSegmentFile(
                segment.getPath().toFile(),
                segment.getStartEnd(),
                SizeInBytes.valueOf(RaftSettings.MAX_ENTRY_BYTES),
                CorruptionPolicy.EXCEPTION,
                null,
                entries::add);
        return entries;
    }

    private static ControllerState snapshot(Path folder) throws IOException {
        Optional<Path> newest = newestSnapshot(folder);
        return newest.isPresent()
                ? SnapshotCodec.decode(SnapshotFile.read(newest.get()))
                : ControllerState.EMPTY;
    }

    private static ControllerState replay(ControllerState from, Path folder) throws IOException {
        ControllerState state = from;
        for (LogSegmentPath segment : segments(folder)) {
            for (LogEntryProto entry : entries(segment)) {
                long next = isBeforeFirstEntry(state) ? 0 : state.image().version().index() + 1;
                if (entry.getIndex() > next) {
                    throw new IOException(
                            "entries " + next + " to " + (entry.getIndex() - 1) + " are missing");
                }
                if (entry.getIndex() == next) {
                    state = after(state, entry);
                }
            }
        }
        return state;
    }

    private static ControllerState after(ControllerState state, LogEntryProto entry) {
        MetadataVersion version = new MetadataVersion(entry.getTerm(), entry.getIndex());
        Optional<AppliedCommand> applied =
                entry.hasStateMachineLogEntry()
                        ? ControllerStateMachine.decide(state, entry, version)
                        : Optional.empty();
        return applied.map(AppliedCommand::after).orElseGet(() -> state.at(version));
    }

    private static List<Path> list(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.toList();
        }
    }

    /**
     * Creates the folder of the only controller of a new group, which begins with this state. The
     * folder is durable when this method returns.
     *
     * @param folder folder that does not exist yet
     */
    public static void write(Path folder, UUID clusterId, RaftPeerName self, ControllerState state)
            throws IOException {
        MetadataVersion version = state.image().version();
        Path group = Files.createDirectory(folder).resolve(clusterId.toString());
        Path snapshot =
                Files.createDirectories(group.resolve(SNAPSHOTS))
                        .resolve(
                                SimpleStateMachineStorage.getSnapshotFileName(
                                        version.term(), version.index()));
        SnapshotFile.write(snapshot, SnapshotCodec.encode(state));
        MD5FileUtil.computeAndSaveMd5ForFile(snapshot.toFile()); // Ratis needs it
        DurableFiles.forceDirectory(snapshot.getParent());
        DurableFiles.replace(
                Files.createDirectory(group.resolve(LOG)).resolve("raft-meta"),
                "term=" + version.term() + "\nvotedFor=\n");
        DurableFiles.forceDirectory(group);
        new RaftDirectory(folder, self)
                .store(
                        new QuorumFormation(
                                clusterId,
                                self,
                                List.of(new QuorumVoter(self, ANY_ADDRESS, ANY_ADDRESS)),
                                QuorumFormation.Stage.FORMING,
                                state.image().featureLevel()));
    }
}
