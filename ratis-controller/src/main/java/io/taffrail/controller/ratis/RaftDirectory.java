// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumFormation.Stage;
import io.taffrail.controller.membership.QuorumFormationStore;
import io.taffrail.controller.quorum.RaftPeerName;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks Raft's folder before Ratis opens it, and stores the controller's {@link QuorumFormation}
 * there. Ratis would format a folder with missing files, and its errors about unreadable files are
 * vague.
 */
public final class RaftDirectory implements QuorumFormationStore {
    private static final Logger LOG = LoggerFactory.getLogger(RaftDirectory.class);
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.\\d+_(\\d+)");
    static final String CONFIGURATION = "raft-meta.conf";
    private static final String REMEDY =
            " Restore the folder from a backup of this disk. If other controllers have the state,"
                    + " replace this controller by a newly formatted node instead.";

    private final Path directory;
    private final RaftPeerName self;

    /**
     * @param self member that the folder must belong to
     */
    public RaftDirectory(Path directory, RaftPeerName self) {
        this.directory = directory;
        this.self = self;
    }

    Path path() {
        return directory;
    }

    /**
     * Returns the stored formation, or empty if there is none yet.
     *
     * @throws ControllerStartException if the folder is damaged, incomplete or belongs to another
     *     controller
     */
    public Optional<QuorumFormation> open() throws ControllerStartException {
        try {
            if (!Files.exists(directory)) {
                return Optional.empty(); // creates nothing, in case the start is refused
            }
            Optional<QuorumFormation> found = FormationFile.read(directory);
            checkGroups(found);
            if (found.isPresent()) {
                check(found.get());
            }
            return found;
        } catch (IOException e) {
            throw new ControllerStartException(
                    "the controller's folder " + directory + " cannot be used: " + e, e);
        }
    }

    /**
     * Returns whether Raft finds the members of the group in its own files or in the formation. If
     * not, this member was still waiting for the group, or had just been added, when it stopped.
     */
    public boolean knowsMembers(QuorumFormation found) {
        return !found.peers().isEmpty()
                || Files.exists(
                        directory
                                .resolve(found.clusterId().toString())
                                .resolve("current")
                                .resolve(CONFIGURATION));
    }

    @Override
    public void store(QuorumFormation formation) throws IOException {
        DurableFiles.createPrivateDirectories(directory);
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            DurableFiles.forceDirectory(parent);
        }
        FormationFile.write(directory, formation);
    }

    private void checkGroups(Optional<QuorumFormation> formation)
            throws IOException, ControllerStartException {
        for (UUID group : groups()) {
            if (formation.isEmpty()) {
                throw new ControllerStartException(
                        directory.resolve(group.toString())
                                + " contains a controllers' log, but "
                                + directory.resolve(FormationFile.NAME)
                                + ", which identifies its owner, is missing."
                                + REMEDY);
            }
            if (!formation.get().clusterId().equals(group)) {
                throw new ControllerStartException(
                        directory
                                + " belongs to the cluster "
                                + formation.get().clusterId()
                                + ", but contains a log of the cluster "
                                + group
                                + ". Give each node its own data.dir.");
            }
        }
    }

    private List<UUID> groups() throws IOException {
        List<UUID> groups = new ArrayList<>();
        for (String name : names(directory)) {
            if (name.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")) {
                groups.add(UUID.fromString(name));
            }
        }
        return groups;
    }

    private void check(QuorumFormation formation) throws IOException, ControllerStartException {
        if (!formation.self().equals(self)) {
            throw new ControllerStartException(
                    directory
                            + " belongs to the controller "
                            + formation.self()
                            + " (node id and directory id); this node is "
                            + self
                            + ". Start it with its own node.id and data.dir.");
        }
        Path current = directory.resolve(formation.clusterId().toString()).resolve("current");
        Path meta = current.resolve("raft-meta");
        if (formation.stage() == Stage.REMOVED) {
            return; // Raft no longer runs here
        }
        if (formation.stage() == Stage.FORMED || Files.exists(meta)) {
            checkMeta(meta);
        }
        closeSegments(current);
        if (formation.stage() == Stage.FORMED) { // else it stopped before its first entry
            checkLog(current, formation.peers().size() == 1 && hasOneMember(current));
        }
    }

    /**
     * Returns whether the group has one member, according to the newest configuration that was
     * committed here. A group that one controller formed may have grown since.
     */
    private static boolean hasOneMember(Path current) {
        Path file = current.resolve(CONFIGURATION);
        if (!Files.exists(file)) {
            return true;
        }
        try (InputStream content = Files.newInputStream(file)) {
            return LogEntryProto.parseFrom(content).getConfigurationEntry().getPeersCount() == 1;
        } catch (IOException e) {
            LOG.warn("cannot read {}", file, e);
            return true; // the stricter check
        }
    }

    private static void checkMeta(Path meta) throws IOException, ControllerStartException {
        if (!Files.exists(meta)) {
            throw new ControllerStartException(
                    "the controller's file " + meta + " is missing." + REMEDY);
        }
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(meta, StandardCharsets.UTF_8)) {
            properties.load(reader);
            Long.parseLong(properties.getProperty("term", ""));
        } catch (IllegalArgumentException | IOException e) {
            throw new ControllerStartException(
                    "the controller's file "
                            + meta
                            + " is damaged: it contains no term. A full disk or a power failure can"
                            + " cause this."
                            + REMEDY,
                    e);
        }
    }

    /**
     * Renames segments that are complete but still have the name of an open segment. Ratis renames
     * a segment before it creates the next one, and a power failure can undo only the first of
     * these steps. Ratis then refuses to start with two open segments. The new names are safe,
     * because Ratis checks at the start that each segment ends where its name says.
     */
    private static void closeSegments(Path current) throws IOException {
        List<Long> starts = indexes(current, SEGMENT).stream().sorted().toList();
        boolean renamed = false;
        for (int i = 0; i + 1 < starts.size(); i++) {
            long end = starts.get(i + 1) - 1;
            Path open = current.resolve("log_inprogress_" + starts.get(i));
            if (Files.exists(open) && end >= starts.get(i)) {
                Path closed = current.resolve("log_" + starts.get(i) + "-" + end);
                LOG.warn(
                        "the name of {} says that it is open, but it is complete; renamed it to {}",
                        open,
                        closed);
                Files.move(open, closed);
                renamed = true;
            }
        }
        if (renamed) {
            DurableFiles.forceDirectory(current);
        }
    }

    /**
     * Checks that no entries are missing between the snapshots and the log. Otherwise the state
     * would lack some commands.
     */
    private static void checkLog(Path current, boolean alone)
            throws IOException, ControllerStartException {
        OptionalLong start = indexes(current, SEGMENT).stream().mapToLong(Long::longValue).min();
        Path snapshots = current.resolveSibling("sm");
        long covered =
                indexes(snapshots, SNAPSHOT).stream().mapToLong(Long::longValue).max().orElse(-1);
        boolean installed = !alone && covered >= 0; // by a leader; the log starts later
        if (start.isEmpty() && !installed) {
            throw new ControllerStartException(
                    "the controllers' log in " + current + " is missing." + REMEDY);
        }
        if (start.orElse(0) > covered + 1) {
            throw new ControllerStartException(
                    String.format(
                            "the controllers' log in %s starts at %d, but the snapshots in %s end at %d: a snapshot"
                                    + " is missing.%s",
                            current, start.getAsLong(), snapshots, covered, REMEDY));
        }
    }

    private static List<Long> indexes(Path folder, Pattern pattern) throws IOException {
        List<Long> indexes = new ArrayList<>();
        for (String name : names(folder)) {
            Matcher matcher = pattern.matcher(name);
            if (matcher.matches()) {
                indexes.add(Long.parseLong(matcher.group(1)));
            }
        }
        return indexes;
    }

    private static List<String> names(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }
}
