// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.TestHome;
import io.taffrail.controller.TestSettings;
import io.taffrail.controller.decide.CommandReply;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.CommandTooLargeException;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.function.CheckedConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a single member with real Raft on a real disk. */
@Tag("processes")
class RaftMemberTest {
    private static final long DEADLINE_SECONDS = 60;

    @TempDir private Path folder;
    private final TestHome home = new TestHome();

    private RecordedEvents events = new RecordedEvents();

    private RaftMember startMember(ControllerSettings settings, RecordedEvents events)
            throws ControllerStartException {
        RaftPeerName self = new RaftPeerName(settings.nodeId(), settings.directoryId());
        RaftDirectory directory = new RaftDirectory(settings.raftDirectory(), self);
        Optional<QuorumFormation> found = directory.open();
        QuorumFormation formation =
                found.orElseGet(() ->
                        QuorumFormation.of(
                                self,
                                List.of(
                                        new QuorumVoter(
                                                self,
                                                settings.self().raftAddress(),
                                                settings.self().apiAddress())),
                                FeatureLevel.MIN));
        try {
            if (found.isEmpty()) {
                directory.store(formation);
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return new RaftStart(settings, directory, events, home)
                .start(formation, List.of(), Optional.empty());
    }

    private RaftMember start(ControllerSettings settings) throws Exception {
        events = new RecordedEvents();
        RaftMember member = startMember(settings, events);
        requireInTime(
                events.ready.await(DEADLINE_SECONDS, TimeUnit.SECONDS), "the leader is ready");
        return member;
    }

    private RaftMember start() throws Exception {
        return start(TestSettings.alone(folder));
    }

    private static AppliedCommand allocate(RaftMember member) throws Exception {
        return member.submit(new MetadataCommand.AllocateProducerIds(10), 5)
                .get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    private Path group() throws IOException {
        try (Stream<Path> files = Files.list(folder.resolve("raft"))) {
            return files.filter(Files::isDirectory).findFirst().orElseThrow();
        }
    }

    private String refusal(ControllerSettings settings) {
        try (RaftMember member = startMember(settings, new RecordedEvents())) {
            throw new AssertionError("started on what is broken: " + member.clusterId());
        } catch (ControllerStartException e) {
            return e.getMessage();
        }
    }

    private String refusal() {
        return refusal(TestSettings.alone(folder));
    }

    /** It was added to a running cluster of an older version, whose operator has made no copy. */
    @Test
    void aControllerWithANewDirectoryEndsInsteadOfMigrating() throws Exception {
        home.reached(FeatureLevel.SERVED);
        try (RaftMember member = start()) {
            assertThat(member.submit(new MetadataCommand.Migrate(), 5)).isCompletedExceptionally();
            assertThat(events.death.getNow(""))
                    .contains("is new, and cannot migrate the older cluster");
            assertThat(home.format()).isEqualTo(FeatureLevel.SERVED);
        }
    }

    @Test
    void aLeaderBesideOlderNodesEndsAndKeepsItsWayBack() throws Exception {
        home.findOlderNodes("node 2 is older");
        try (RaftMember member = start()) {
            assertThat(member.submit(new MetadataCommand.Migrate(), 5)).isCompletedExceptionally();
            assertThat(events.death.getNow("")).isEqualTo("node 2 is older");
            assertThat(home.format()).isEqualTo(FeatureLevel.MIN);
        }
    }

    @Test
    void keepsItsStateAndItsClusterOverARestart() throws Exception {
        String clusterId;
        try (RaftMember member = start()) {
            clusterId = member.clusterId();
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(1, 10));
            assertThat(member.leaderNodeId()).hasValue(1);
            assertThat(member.members()).hasSize(1);
        }
        try (RaftMember member = start()) {
            assertThat(member.clusterId()).isEqualTo(clusterId);
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(11, 10));
        }
        assertThat(events.death).isNotDone();
    }

    @Test
    void refusesASecondAddressOfANewcomer() throws Exception {
        try (RaftMember member = start();
                ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            QuorumVoter self = member.changes().peers().get(0);
            RaftPeerName name = new RaftPeerName(2, self.name().directoryId());
            HostPort first = new HostPort("127.0.0.1", silent.getLocalPort());
            HostPort second = new HostPort("localhost", silent.getLocalPort());
            List<RaftPeerName> from = List.of(self.name());
            var _ =
                    member.changes()
                            .change(from, List.of(self, new QuorumVoter(name, first, first)));

            var again =
                    member.changes()
                            .change(from, List.of(self, new QuorumVoter(name, second, first)));

            assertThatThrownBy(again::join).hasMessageContaining("the Raft address " + first);
        }
    }

    @Test
    void startsFromASnapshotOnceTheLogBeforeItIsGone() throws Exception {
        ControllerSettings settings = TestSettings.alone(folder, 1, 50);
        ControllerState before;
        try (RaftMember member = start(settings)) {
            fillSegments(member);
            await(() -> logStart() > 0, "the log is purged");
            before = allocate(member).after();
        }
        Path members = group().resolve("current/raft-meta.conf");
        byte[] sound = Files.readAllBytes(members);
        Files.write(members, Arrays.copyOf(sound, sound.length / 2));
        assertThat(refusal(settings)).contains("raft-meta.conf", "damaged");
        Files.write(members, sound);
        for (Path file : snapshots()) {
            if (file.toString().endsWith(".md5")) {
                Files.writeString(file, "malformed");
            }
        }
        try (RaftMember member = start(settings)) {
            assertThat(member.state().ledger()).isEqualTo(before.ledger());
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(before.ledger().nextProducerId(), 10));
        }
        snapshots().forEach(RaftMemberTest::delete);
        assertThat(refusal(settings)).contains("a snapshot is missing");
    }

    /** Writes large entries that no version can read, and some valid ones. */
    private static void fillSegments(RaftMember member) throws Exception {
        for (int i = 0; i < 20; i++) {
            assertThatThrownBy(() ->
                            member.submit(ByteBuffer.allocate(1 << 20))
                                    .get(DEADLINE_SECONDS, TimeUnit.SECONDS))
                    .hasRootCauseInstanceOf(IllegalStateException.class);
            for (int j = 0; j < 5; j++) {
                assertThat(allocate(member).decision().refusal()).isEmpty();
            }
        }
    }

    private long logStart() {
        try (Stream<Path> files = Files.list(group().resolve("current"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("log_"))
                    .map(name -> name.replace("inprogress_", "").split("[_-]", -1)[1])
                    .mapToLong(Long::parseLong)
                    .min()
                    .orElseThrow();
        } catch (IOException e) {
            return 0; // a file was deleted during the listing
        }
    }

    private List<Path> snapshots() throws IOException {
        try (Stream<Path> files = Files.list(group().resolve("sm"))) {
            return files.toList();
        }
    }

    private static void delete(Path file) {
        try {
            Files.delete(file);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @Test
    void aFlippedBitOfASnapshotIsRefused() throws Exception {
        ControllerSettings settings = TestSettings.alone(folder, 1, 20);
        try (RaftMember member = start(settings)) {
            for (int i = 0; i < 60; i++) {
                assertThat(allocate(member).decision().refusal()).isEmpty();
            }
            await(() -> member.snapshotIndex().isPresent(), "a snapshot is taken");
        }
        for (Path file : snapshots()) {
            if (!file.toString().endsWith(".md5")) {
                flip(file, 20);
            }
        }
        assertThat(refusal(settings)).contains("snapshot", "damaged");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLogThatHasLostItsEndIsRefusedAndNotChanged(boolean withZeros) throws Exception {
        try (RaftMember member = start()) {
            for (int i = 0; i < 10; i++) {
                assertThat(allocate(member).decision().refusal()).isEmpty();
            }
        }
        snapshots().forEach(RaftMemberTest::delete); // a killed member writes none at its end
        Path segment = group().resolve("current/log_inprogress_0");
        byte[] whole = Files.readAllBytes(segment);
        byte[] half = Arrays.copyOf(whole, whole.length / 2);
        byte[] damaged = withZeros ? Arrays.copyOf(half, whole.length) : half;
        Files.write(segment, damaged);

        assertThat(refusal()).contains(folder.toString(), "restore");
        assertThat(segment).hasBinaryContent(damaged);
    }

    private static void flip(Path file, int at) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[at] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void aPoisonedEntryIsSkippedAlsoByTheNextStart() throws Exception {
        try (RaftMember member = start()) {
            ByteBuffer poison = ByteBuffer.wrap("poison".getBytes(StandardCharsets.UTF_8));
            assertThatThrownBy(() -> member.submit(poison).get(DEADLINE_SECONDS, TimeUnit.SECONDS))
                    .hasRootCauseInstanceOf(IllegalStateException.class);
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(1, 10));
        }
        try (RaftMember member = start()) {
            assertThat(allocate(member).decision().reply())
                    .isEqualTo(new CommandReply.ProducerIds(11, 10));
        }
    }

    /** Ratis deposes a leader that gets more data than an entry can hold. */
    @Test
    void refusesWhatNoEntryCanHoldAndGoesOnLeading() throws Exception {
        try (RaftMember member = start()) {
            long term = member.term();
            ByteBuffer largest = ByteBuffer.allocate(RaftSettings.MAX_COMMAND_BYTES);
            assertThatThrownBy(() -> member.submit(largest).get(DEADLINE_SECONDS, TimeUnit.SECONDS))
                    .hasRootCauseMessage(
                            "the command was committed but could not be applied; see the"
                                    + " controller's log");
            ByteBuffer larger = ByteBuffer.allocate(RaftSettings.MAX_COMMAND_BYTES + 1);
            assertThatThrownBy(() -> member.submit(larger).get(DEADLINE_SECONDS, TimeUnit.SECONDS))
                    .hasRootCauseInstanceOf(CommandTooLargeException.class)
                    .hasMessageContaining(larger.remaining() + " bytes")
                    .hasMessageContaining("at most " + largest.capacity());
            assertThat(allocate(member).decision().refusal()).isEmpty();
            assertThat(member.term()).isEqualTo(term);
        }
    }

    @Test
    void aDeadMemberSaysSo() throws Exception {
        try (RaftMember member = start()) {
            events.failing = true;
            var _ = member.submit(new MetadataCommand.AllocateProducerIds(1), 1);
            await(
                    () -> {
                        member.checkAlive();
                        return events.death.isDone();
                    },
                    "the end is reported");
            assertThat(events.death.join()).contains("Raft");
        }
    }

    /** By default, Ratis closes itself for good after a pause of a minute. */
    @Test
    void aPauseOfTwoMinutesEndsTheLeadershipAndNotTheMember() throws Exception {
        try (RaftMember member = start()) {
            long term = member.term();
            pretendPause(member, TimeDuration.valueOf(2, TimeUnit.MINUTES));
            await(() -> member.term() > term && member.isLeader(), "it follows, and leads again");
            assertThat(allocate(member).decision().reply()).isNotNull();
            member.checkAlive();
            member.checkAlive();
            assertThat(events.death).isNotDone();
        }
    }

    /** Calls what Ratis runs when its own monitor detects a pause. */
    private static void pretendPause(RaftMember member, TimeDuration pause) throws Exception {
        Object monitor = field(field(member, "server"), "pauseMonitor");
        @SuppressWarnings("unchecked")
        var handler = (CheckedConsumer<TimeDuration, IOException>) field(monitor, "handler");
        handler.accept(pause);
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    /** Ratis stops an election at the first error, and a single member would never lead again. */
    @Test
    void aMemberWhoseElectionFailedSaysSo() throws Exception {
        try (RaftMember member = start()) {
            Path blocker = group().resolve("current").resolve("raft-meta.tmp").resolve("file");
            Files.createDirectories(blocker); // so that no vote can be written
            member.changes().stepDown().get(DEADLINE_SECONDS, TimeUnit.SECONDS);
            await(
                    () -> {
                        member.checkAlive();
                        return events.death.isDone();
                    },
                    "the end is reported");
            assertThat(events.death.join()).contains("election", "full disk");
        }
    }

    @Test
    void aCandidateWhomNobodyAnswersGoesOn() throws Exception {
        ControllerSettings settings = TestSettings.alone(folder);
        RaftPeerName self = new RaftPeerName(settings.nodeId(), settings.directoryId());
        RaftPeerName other = new RaftPeerName(2, new DirectoryId(new UUID(2, 2)));
        HostPort any = new HostPort("127.0.0.1", 0);
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            HostPort address = any.withPort(silent.getLocalPort());
            RaftDirectory directory = new RaftDirectory(settings.raftDirectory(), self);
            directory.store(
                    QuorumFormation.of(
                            self,
                            List.of(
                                    new QuorumVoter(self, any, any),
                                    new QuorumVoter(other, address, address)),
                            FeatureLevel.MIN));
            try (RaftMember member = startMember(settings, events)) {
                for (int looks = 0; looks < 50; ) { // over several elections
                    member.checkAlive();
                    looks += member.role().equals("CANDIDATE") ? 1 : 0;
                    Thread.sleep(50);
                }
                assertThat(events.death).isNotDone();
            }
        }
    }

    @Test
    void refusesWhatIsDamagedMissingOrAnothers() throws Exception {
        start().close();
        ControllerSettings other = TestSettings.alone(folder, 2, 100);
        assertThat(refusal(other)).contains("belongs to the controller 1-", "node.id");

        Path meta = group().resolve("current").resolve("raft-meta");
        byte[] sound = Files.readAllBytes(meta);
        Files.write(meta, new byte[0]);
        assertThat(refusal()).contains("raft-meta", "damaged", "Restore the folder");
        Files.delete(meta);
        assertThat(refusal()).contains("raft-meta", "missing");
        Files.write(meta, sound);

        Path forming = folder.resolve("raft").resolve("forming");
        byte[] formed = Files.readAllBytes(forming);
        flip(forming, 15);
        assertThat(refusal()).contains("forming", "damaged");
        Files.delete(forming);
        assertThat(refusal()).contains("forming", "missing");
        Files.write(forming, formed);
        start().close();
    }

    @Test
    void refusesAFolderWithoutItsLog() throws Exception {
        start().close();
        try (Stream<Path> files = Files.list(group().resolve("current"))) {
            files.filter(file -> file.getFileName().toString().startsWith("log_"))
                    .forEach(RaftMemberTest::delete);
        }
        assertThat(refusal()).contains("log", "missing");
    }

    @Test
    void twoProcessesDoNotShareAFolder() throws Exception {
        try (RaftMember member = start()) {
            assertThat(refusal()).contains("another process", "Stop it");
            assertThat(member.isLeader()).isTrue();
        }
    }

    private interface Condition {
        boolean holds() throws Exception;
    }

    private static void await(Condition condition, String what) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DEADLINE_SECONDS);
        while (!condition.holds()) {
            requireInTime(System.nanoTime() - deadline < 0, what);
            Thread.sleep(20);
        }
    }
}
