// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.QuorumEvents;
import io.taffrail.controller.ratis.CommandCodec.Stamped;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * State machine that applies the log's commands to a {@link ControllerState}, one after the other,
 * on a single thread of Ratis. {@link #applyTransaction} throws nothing, because an exception would
 * stop every member of the group, at each start again. An entry that cannot be read or decided
 * changes nothing on any member.
 */
final class ControllerStateMachine extends BaseStateMachine {
    private static final Logger log = LoggerFactory.getLogger(ControllerStateMachine.class);
    private static final Message NOTHING = Message.EMPTY;

    /** Free space that a snapshot leaves to the log. */
    private static final long LOG_ROOM_BYTES = 256 << 10;

    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private final QuorumEvents events;
    private final RaftFolders folders;
    private final LongConsumer makeRoom;
    private final FirstEntry firstEntry;
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile ControllerState state = ControllerState.EMPTY;
    private volatile BooleanSupplier excluded = () -> false;
    private volatile Optional<AppliedIndex> appliedIndex = Optional.empty(); // from its start on
    private volatile Path snapshots; // from its start on
    private boolean begun; // only Ratis's thread that applies entries

    /**
     * Callback for the first entry. Called once, before the first entry after the start is applied
     * here.
     */
    interface FirstEntry {
        void isHere() throws IOException;
    }

    ControllerStateMachine(
            QuorumEvents events,
            RaftFolders folders,
            LongConsumer makeRoom,
            FirstEntry firstEntry) {
        this.makeRoom = makeRoom;
        this.events = events;
        this.folders = folders;
        this.firstEntry = firstEntry;
    }

    /** Returns the newest state that was applied. */
    ControllerState state() {
        return state;
    }

    /** Returns Raft's part of this member. It exists before the member's port opens. */
    RaftServer.Division division() {
        try {
            return getServer().join().getDivision(getGroupId());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Marks the end of this member as intended, so that it is not reported. */
    void expectClose() {
        ended.set(true);
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage)
            throws IOException {
        getLifeCycle()
                .startAndTransition(
                        () -> {
                            super.initialize(server, groupId, raftStorage);
                            snapshots = raftStorage.getStorageDir().getStateMachineDir().toPath();
                            SnapshotDigests.repair(snapshots);
                            storage.init(raftStorage);
                            folders.begin(raftStorage.getStorageDir());
                            appliedIndex =
                                    Optional.of(
                                            AppliedIndex.open(
                                                    raftStorage
                                                            .getStorageDir()
                                                            .getRoot()
                                                            .toPath()));
                            load();
                        },
                        IOException.class);
    }

    @Override
    public SimpleStateMachineStorage getStateMachineStorage() {
        return storage;
    }

    /**
     * Called before a snapshot from the leader replaces the state here. The base class does
     * nothing, so the installed snapshot would stop this member.
     */
    @Override
    public void pause() {
        try {
            folders.forceReceived();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot force the leader's snapshot to disk", e);
        }
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    /** Called after a snapshot from the leader was installed. */
    @Override
    public void reinitialize() throws IOException {
        SnapshotDigests.repair(snapshots);
        folders.forceSnapshots();
        storage.loadLatestSnapshot(); // the previous one is cached
        tellFirst();
        load();
        getLifeCycle().transition(LifeCycle.State.STARTING);
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    private void load() throws IOException {
        SingleFileSnapshotInfo snapshot = storage.getLatestSnapshot();
        Optional<Path> newest = StoppedControllerState.newestSnapshot(snapshots);
        if (newest.isPresent()
                && (snapshot == null
                        || !snapshot.getFile().getPath().endsWith(newest.get().getFileName()))) {
            // Ratis hides its errors, and answers with an older snapshot or with none.
            throw new DamagedSnapshotException(
                    newest.get(), "Raft cannot read it or its .md5 file");
        }
        if (snapshot == null) {
            return;
        }
        state = SnapshotCodec.decode(SnapshotFile.read(snapshot.getFile().getPath()));
        setLastAppliedTermIndex(snapshot.getTermIndex());
        log.info("loaded {} from {}", state.image(), snapshot.getFile().getPath());
        events.replaced(state);
    }

    @Override
    public long takeSnapshot() throws IOException {
        ControllerState captured = state;
        TermIndex last = getLastAppliedTermIndex();
        if (last.getIndex() < 0) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        try {
            byte[] body = SnapshotCodec.encode(captured);
            if (snapshots.toFile().getUsableSpace() < body.length + LOG_ROOM_BYTES) {
                log.warn(
                        "the disk of {} is too full for a snapshot, so the controllers' log keeps its entries. Free some space",
                        snapshots);
                return RaftLog.INVALID_LOG_INDEX;
            }
            writeSnapshot(body, last);
            return last.getIndex();
        } catch (RuntimeException | Error e) {
            // Ratis would retry at once and forever, even while it is being stopped.
            die("cannot write a snapshot: " + e);
            throw new IOException(e);
        }
    }

    private void writeSnapshot(byte[] body, TermIndex last) throws IOException {
        File file = storage.getSnapshotFile(last.getTerm(), last.getIndex());
        SnapshotFile.write(file.toPath(), body);
        MD5Hash md5 = MD5FileUtil.computeAndSaveMd5ForFile(file); // Ratis needs it
        folders.forceSnapshots();
        storage.updateLatestSnapshot(
                new SingleFileSnapshotInfo(new FileInfo(file.toPath(), md5), last));
        log.info("wrote the snapshot {}", file);
    }

    /** Called at the leader before a command enters the log. */
    @Override
    public TransactionContext preAppendTransaction(TransactionContext transaction) {
        makeRoom.accept(transaction.getStateMachineLogEntry().getSerializedSize());
        return transaction;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto entry = transaction.getLogEntry();
        MetadataVersion version = new MetadataVersion(entry.getTerm(), entry.getIndex());
        Optional<AppliedCommand> applied = decide(state, entry, version);
        advance(
                applied.map(made -> made.decision().changes()).orElse(List.of()),
                applied.map(AppliedCommand::after).orElseGet(() -> state.at(version)));
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        // Return the decision only if this member got the request. Ratis keeps replies for a
        // minute, and a replay of the log would fill the memory with them.
        boolean askedHere = transaction.getClientRequest() != null;
        return CompletableFuture.completedFuture(
                askedHere && applied.isPresent() ? new AppliedMessage(applied.get()) : NOTHING);
    }

    /** Decides the command in an entry. Returns empty if the entry changes nothing. */
    static Optional<AppliedCommand> decide(
            ControllerState state, LogEntryProto entry, MetadataVersion version) {
        try {
            Optional<Stamped> command =
                    CommandCodec.decode(
                            entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
            if (command.isEmpty()) {
                log.error(
                        "this version cannot read entry {} of the controllers' log; skipping it",
                        version);
                return Optional.empty();
            }
            CommandResult decision =
                    state.decide(command.get().command(), version, command.get().timeMs());
            return Optional.of(
                    new AppliedCommand(version, decision, state.after(decision, version)));
        } catch (RuntimeException e) {
            log.error("cannot apply entry {} of the controllers' log; skipping it", version, e);
            return Optional.empty();
        }
    }

    private void advance(List<MetadataChange> changes, ControllerState after) {
        tellFirst();
        appliedIndex.ifPresent(file -> file.raise(after.image().version().index()));
        state = after;
        events.applied(changes, after);
    }

    private void tellFirst() {
        if (!begun) {
            begun = true;
            try {
                firstEntry.isHere();
            } catch (IOException e) {
                die("cannot store that the group is formed: " + e);
            }
        }
    }

    /** Called for an entry of Ratis's own, such as a configuration. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        advance(List.of(), state.at(new MetadataVersion(term, index)));
        super.notifyTermIndexUpdated(term, index);
    }

    /** Called before entries count as stored, on this member and at the leader. */
    @Override
    public CompletableFuture<Void> flush(long logIndex) {
        try {
            folders.forceLogIfChanged();
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Makes the vote that this member gave durable.
     *
     * @throws IOException if that fails. This member then stops, because the state of its disk is
     *     unknown
     */
    void forceVote() throws IOException {
        try {
            folders.forceLog();
        } catch (IOException e) {
            die("cannot force a vote to disk: " + e);
            throw e;
        }
    }

    /**
     * Called before a new leader does anything as leader. It voted for itself, and a power failure
     * must not undo that vote either.
     */
    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
        if (self.getPeerId().equals(leader)) {
            makeRoom.accept(0); // its term begins a new segment
            try {
                forceVote();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public void notifyLeaderReady() {
        events.leaderReady();
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pendingEntries) {
        events.notLeader();
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
        die(
                "cannot write to the controllers' log: "
                        + cause
                        + ". Check that the disk of data.dir works and is not full");
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto roleInfo, boolean allServer) {
        if (allServer) {
            die("Raft has shut down this controller");
        } else {
            leave(); // Ratis reports this only for a candidate that is no longer a member
        }
    }

    /**
     * Called when Ratis stops this member. Ratis reports only later whether the group has removed
     * it. Therefore this method reports no other reason, and {@link RaftMember#checkAlive} does so
     * a little later.
     */
    @Override
    public void close() throws IOException {
        if (excluded.getAsBoolean()) {
            leave();
        }
        folders.close();
        if (appliedIndex.isPresent()) {
            appliedIndex.get().close();
        }
    }

    /**
     * Sets the check whether the group's configuration excludes this member. If it does, an end of
     * this member is a removal.
     */
    void askWhetherExcluded(BooleanSupplier question) {
        excluded = question;
    }

    /** Reports an unexpected end of this member, once. */
    void die(String why) {
        if (excluded.getAsBoolean()) {
            leave();
        } else if (ended.compareAndSet(false, true)) {
            events.died(why);
        }
    }

    /** Reports that the group continues without this member, once. */
    void leave() {
        if (ended.compareAndSet(false, true)) {
            events.removed();
        }
    }
}
