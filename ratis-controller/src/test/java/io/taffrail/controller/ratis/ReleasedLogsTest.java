// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.MetadataDelta;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replays logs that the released builds have written and decided. A start decides the stored
 * commands again, so this build must come to the same results at each released level.
 *
 * <p>{@code src/test/released/LogRecorder.java} has written one file with each release. A part of
 * it is a letter, a length in four bytes, and that many bytes:
 *
 * <pre>
 *   L   a new log begins, at index 1 of term 3
 *   E   the next entry
 *   C   the changes that the release made for that entry, as a MetadataDelta
 *   S   the release's snapshot after that entry. Each log ends with one
 * </pre>
 */
class ReleasedLogsTest {
    private static final long TERM = 3;

    private int releasedLevel;
    private ControllerState state;
    private List<MetadataChange> changes;
    private byte[] entry;
    private int logs;
    private long index;
    private int entries;

    /** Returns the highest level of each release. The level of this build is not released. */
    static IntStream releases() {
        return IntStream.range(FeatureLevel.MIN, FeatureLevel.MAX);
    }

    @ParameterizedTest(name = "the release with level {0}")
    @MethodSource("releases")
    void thisBuildDecidesEachEntryAsTheReleaseDid(int level) throws IOException {
        releasedLevel = level;
        Path file = Path.of("src/test/resources/released/level-" + level + ".gz");
        try (DataInputStream in =
                new DataInputStream(
                        new BufferedInputStream(new GZIPInputStream(Files.newInputStream(file))))) {
            for (int kind = in.read(); kind >= 0; kind = in.read()) {
                byte[] bytes = in.readNBytes(in.readInt());
                switch (kind) {
                    case 'L' -> beginLog();
                    case 'E' -> decide(bytes);
                    case 'C' -> compareChanges(bytes);
                    case 'S' -> compareSnapshot(bytes);
                    default -> throw new IOException(file + " has the unknown part " + kind);
                }
            }
        }
        assertThat(entries).isGreaterThan(5_000);
        assertThat(state.image().featureLevel()).isEqualTo(level);
    }

    private void beginLog() {
        logs++;
        index = 0;
        state = ControllerState.EMPTY;
    }

    private void decide(byte[] bytes) {
        entries++;
        MetadataVersion at = new MetadataVersion(TERM, ++index);
        entry = bytes;
        LogEntryProto.Builder stored = LogEntryProto.newBuilder().setTerm(TERM).setIndex(index);
        stored.getStateMachineLogEntryBuilder().setLogData(ByteString.copyFrom(bytes));
        Optional<AppliedCommand> applied = ControllerStateMachine.decide(state, stored.build(), at);
        changes =
                applied.stream()
                        .flatMap(made -> made.decision().changes().stream())
                        .map(this::asStored)
                        .toList();
        state = applied.map(AppliedCommand::after).orElse(state.at(at));
    }

    private void compareChanges(byte[] bytes) throws IOException {
        List<MetadataChange> released =
                MetadataDelta.parseFrom(bytes).getChangesList().stream()
                        .map(change -> MetadataTranslator.toModel(change).orElseThrow())
                        .toList();
        assertThat(changes).as(() -> "changes of " + place()).isEqualTo(released);
    }

    /** Continues from the snapshot, as a controller does that starts with it. */
    private void compareSnapshot(byte[] bytes) throws IOException {
        ControllerState released = SnapshotCodec.decode(bytes);
        List<MetadataChange> parts = new ArrayList<>();
        state.image().forEachChange(parts::add);
        MetadataImage image = MetadataImage.EMPTY;
        for (MetadataChange part : parts) {
            image = image.apply(asStored(part));
        }
        assertThat(new ControllerState(image.at(state.image().version()), state.ledger()))
                .as(() -> "state after " + place())
                .isEqualTo(released);
        state = released;
    }

    /**
     * Leaves out the epoch of the last unclean election for the first release, which did not store
     * it. A reader assumes the latest epoch, while a replay finds the true one.
     */
    private MetadataChange asStored(MetadataChange change) {
        if (releasedLevel > 1 || !(change instanceof MetadataChange.PartitionChanged)) {
            return change;
        }
        var proto = MetadataTranslator.toProto(change).toBuilder();
        proto.getPartitionBuilder().clearUncleanEpoch();
        return MetadataTranslator.toModel(proto.build()).orElseThrow();
    }

    private String place() {
        return "entry %d of log %d, at feature level %d: %s"
                .formatted(
                        index,
                        logs,
                        state.image().featureLevel(),
                        CommandCodec.decode(ByteBuffer.wrap(entry)));
    }
}
