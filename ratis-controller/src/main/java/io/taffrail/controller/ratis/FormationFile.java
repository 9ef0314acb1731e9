// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumFormation.Stage;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Reads and writes the file {@value #NAME} in Raft's folder, which records how this controller's
 * Raft group is formed: the cluster id, the peers, the stage reached and the feature level. It has
 * lines of {@code key=value}. The last line is the checksum of all lines before it. Peers have the
 * form {@code <name> <raft address> <API address>} and are separated by commas.
 */
final class FormationFile {
    static final String NAME = "forming";
    private static final String CHECKSUM = "crc32c=";
    private static final String FEATURE_LEVEL = "feature.level";

    private FormationFile() {}

    static void write(Path raftDirectory, QuorumFormation formation) throws IOException {
        String text =
                "cluster.id="
                        + formation.clusterId()
                        + "\npeer.id="
                        + formation.self()
                        + "\npeers="
                        + formation.peers().stream()
                                .map(FormationFile::text)
                                .collect(Collectors.joining(","))
                        + "\nstage="
                        + formation.stage().name().toLowerCase(Locale.ROOT)
                        + "\n"
                        + FEATURE_LEVEL
                        + "="
                        + formation.featureLevel()
                        + "\n";
        DurableFiles.replace(raftDirectory.resolve(NAME), text + CHECKSUM + checksum(text) + "\n");
    }

    private static String text(QuorumVoter peer) {
        return peer.name() + " " + peer.raftAddress() + " " + peer.apiAddress();
    }

    /** Returns the formation, or empty if there is no such file. */
    static Optional<QuorumFormation> read(Path raftDirectory)
            throws IOException, ControllerStartException {
        Path file = raftDirectory.resolve(NAME);
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        int mark = text.indexOf(CHECKSUM);
        if (mark < 0
                || !text.substring(mark)
                        .equals(CHECKSUM + checksum(text.substring(0, mark)) + "\n")) {
            throw new ControllerStartException(
                    "the file "
                            + file
                            + " is damaged: its checksum does not match. Restore it from a backup"
                            + " of this disk.");
        }
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        // Stored data: format 1 has no line for the level, and formats 2 to 5 omit level 1.
        String level = properties.getProperty(FEATURE_LEVEL, "" + FeatureLevel.MIN);
        return Optional.of(
                new QuorumFormation(
                        UUID.fromString(properties.getProperty("cluster.id")),
                        RaftPeerName.parse(properties.getProperty("peer.id")),
                        peers(properties.getProperty("peers")),
                        Stage.valueOf(properties.getProperty("stage").toUpperCase(Locale.ROOT)),
                        Integer.parseInt(level)));
    }

    private static List<QuorumVoter> peers(String text) {
        return Arrays.stream(text.split(",", -1))
                .filter(peer -> !peer.isEmpty())
                .map(peer -> peer.split(" ", -1))
                .map(fields ->
                        new QuorumVoter(
                                RaftPeerName.parse(fields[0]),
                                HostPort.parse(fields[1]),
                                HostPort.parse(fields[2])))
                .toList();
    }

    private static String checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return String.format("%08x", crc.getValue());
    }
}
