// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.IoTimer;
import io.taffrail.logstore.files.ResourceExhaustedException;
import io.taffrail.logstore.recovery.JournalState;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.recovery.LossSuspicion;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Journal of a data directory. A round writes the records that logs have added, and forces them
 * with one fsync. When half of the journal is used, a checkpoint begins. It forces the logs while
 * rounds fill the next quarter, and then frees their blocks.
 *
 * <p>The file is a ring of blocks. Block numbers only rise, and block n is stored in slot n modulo
 * the size of the ring. This is a ring of 64 blocks, which fills in pages of 8:
 *
 * <pre>
 *                                           start.first  durableEnd  next  start.limit
 * the journal is empty                              128         128   128          192
 * a round begins, with 3,000 bytes                  128         128   136          192
 * its fsync returns                                 128         136   136          192
 * more rounds; half is used: checkpoint             128         160   160          192
 * a round runs while the logs are forced            128         168   168          192
 * the logs are forced; journal-start moves          160         168   168          224
 * </pre>
 *
 * <p>The checkpoint frees only the blocks below 160, because later records may be newer than the
 * fsync of their log. Block 192 will overwrite block 128, so it may be written only after the last
 * step. A crash before that step replays from block 128, and a crash after it from block 160.
 *
 * <p>The journal only saves fsyncs. While it is full, or after it has failed, it refuses records,
 * and the logs force their own segments. Thread-safe. Adding a record never waits for the disk.
 */
public final class Journal {
    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    /** Limit of the records that wait for a round. A round has at most 65,535 blocks. */
    private static final int MAX_WAITING_BYTES = 8 << 20;

    /** Log that has records in the journal. */
    public interface JournaledLog {
        /**
         * Starts to force the log. The future completes when the log no longer needs the records
         * that it has added so far. Does not block.
         */
        CompletableFuture<Void> force();
    }

    /** Record that waits for its round. One of the last two methods is called, without a lock. */
    public interface Request {
        void durable();

        /** Called if the round has failed. The log must force its own segment. */
        void failed();
    }

    enum State {
        /** Takes no records, because the old journal has not been replayed yet. */
        NEW,
        /** Takes records while it has room. No other state does. */
        RUNNING,
        /** Lacked disk space or another resource. Runs again after a checkpoint has emptied it. */
        PAUSED,
        /** Like {@link #PAUSED}, but only to erase old records, so nothing is wrong. */
        ERASING,
        /**
         * Had an I/O error. A checkpoint empties it, but it takes no records until the node
         * restarts.
         */
        FAILED,
        /** Takes no records and keeps its files, which the next start replays (P18). */
        KEPT,
        CLOSED
    }

    private final FileSystem files;
    private final Path directory;
    private final Path logsDirectory;
    private final IoTimer rounds;
    private final Executor executor;
    private final Consumer<Duration> onForced;
    private final JournalKeys keys = new JournalKeys();
    private final JournalCheckpoints checkpoints;

    /** Held while {@code journal-start} changes. Taken before {@link #fileLock}. */
    private final Object startLock = new Object();

    /** Held while the file changes. Taken before {@link #lock}. */
    private final Object fileLock = new Object();

    private volatile Optional<String> notReplayed = Optional.of("it has not been replayed yet");
    private volatile JournalFile file;

    /** Guards the fields below. Never held during I/O. */
    private final Object lock = new Object();

    private State state = State.NEW;

    /**
     * Contents of {@code journal-start}, or null if the journal has not begun. It changes only
     * after that file is durable, so no block is reused while a replay would still read it.
     *
     * <p>Invariant: until the journal is closed, {@code start.first() ≤ durableEnd ≤ next ≤
     * start.limit()}.
     */
    private JournalStart start;

    /**
     * Records for the next round.
     *
     * <p>Invariant: they have at most {@link #MAX_WAITING_BYTES}, and fit between {@link #next} and
     * the limit of the ring. So a round never has to wait for room.
     */
    private JournalWriteBuffer waiting = new JournalWriteBuffer();

    /**
     * Records of the round that runs, which uses them without the lock. Each round swaps the two
     * buffers.
     *
     * <p>Invariant: it is empty while no round runs.
     */
    private JournalWriteBuffer writing = new JournalWriteBuffer();

    /**
     * First block of the next round.
     *
     * <p>Invariant: it begins a page, so a torn write cannot harm an earlier round.
     */
    private long next;

    /**
     * Block after the last round that was forced.
     *
     * <p>Invariant: it equals {@link #next} between the rounds of a running journal. A replay ends
     * at the blocks of a failed round, so the journal must be emptied before it takes records
     * again.
     */
    private long durableEnd;

    /**
     * Size up to which the file holds forced blocks.
     *
     * <p>Invariant: {@link #start} never claims more than this.
     */
    private long forcedBytes;

    /** Whether the last record found no room in the ring. Only the status depends on it. */
    private boolean full;

    /** Whether a round runs or waits for the executor. There is at most one. */
    private boolean roundRuns;

    /**
     * Whether no record was added since the files were emptied.
     *
     * <p>Invariant: while it is set, no block is in use and no record waits.
     */
    private boolean emptied;

    /**
     * Creates a journal that takes no records before {@link #start}.
     *
     * @param directory the data directory
     * @param executor runs rounds and checkpoints, which block
     * @param onForced receives the time that the disk took for each round
     */
    public Journal(
            FileSystem files,
            Path directory,
            Path logsDirectory,
            Clock clock,
            Executor executor,
            Consumer<Duration> onForced) {
        this.files = files;
        this.directory = directory;
        this.logsDirectory = logsDirectory;
        this.rounds = new IoTimer(clock);
        this.executor = executor;
        this.onForced = onForced;
        this.checkpoints = new JournalCheckpoints(this, lock, executor);
    }

    /**
     * Replays what an earlier process left, and begins an empty journal. Call this once, before any
     * log that depends on the journal is opened. Blocks.
     *
     * @param maxBytes size of the journal's file; it has at least one page of 4 KiB
     * @throws ResourceExhaustedException if the replay lacked space or file descriptors; it may be
     *     repeated
     */
    public void start(long maxBytes) throws IOException {
        JournalReplay.Outcome outcome;
        List<Path> logs;
        try {
            logs = files.list(logsDirectory);
            outcome = JournalReplay.run(files, directory, logs, executor);
        } catch (ResourceExhaustedException e) {
            throw e;
        } catch (IOException e) {
            LOG.error(
                    "cannot replay the journal in {}, so the logs that need it stay closed",
                    directory,
                    e);
            notReplayed =
                    Optional.of(
                            "its replay failed: "
                                    + e.getMessage()
                                    + ". Repair the disk, and restart the node");
            moveTo(State.KEPT);
            return;
        }
        notReplayed = Optional.empty();
        int blocks =
                Math.toIntExact(
                        Math.max(1, maxBytes / JournalBlock.PAGE_BYTES) * JournalBlock.PER_PAGE);
        JournalStart old =
                JournalStart.read(files, directory).orElse(new JournalStart(0, blocks, 0));
        synchronized (startLock) {
            try {
                if (outcome == JournalReplay.Outcome.LOSS) {
                    DamagedJournal.keep(files, directory);
                }
                file = JournalFile.open(files, directory);
                if (outcome != JournalReplay.Outcome.INTACT) {
                    // Delete journal-start first. Otherwise a crash could leave the old one
                    // beside the new file, and a replay would trust it.
                    deleteStart();
                    file.format();
                    files.syncDirectory(directory);
                }
                empty(old.emptied(blocks));
                keys.started(logs);
                moveTo(State.RUNNING);
            } catch (IOException e) {
                LOG.warn(
                        "cannot begin a journal in {}, so each log has its own fsyncs until the node"
                                + " is restarted: {}",
                        directory,
                        e.getMessage());
                moveTo(State.KEPT);
            }
        }
    }

    private void deleteStart() throws IOException {
        Path path = directory.resolve(JournalStart.FILE_NAME);
        if (files.exists(path)) {
            files.delete(path);
            files.syncDirectory(directory);
        }
    }

    /**
     * Moves the start beyond all blocks, so that no replay reads them, and shrinks the file. The
     * caller holds {@link #startLock}.
     */
    private void empty(JournalStart newStart) throws IOException {
        synchronized (fileLock) {
            newStart.write(files, directory);
            file.shrink();
        }
        synchronized (lock) {
            start = newStart;
            next = newStart.first();
            durableEnd = next;
            forcedBytes = newStart.forcedBytes();
            emptied = true;
            checkpoints.emptied();
        }
    }

    void moveTo(State newState) {
        synchronized (lock) {
            if (state != State.CLOSED) {
                state = newState;
            }
        }
    }

    private State state() {
        synchronized (lock) {
            return state;
        }
    }

    public boolean isStarted() {
        return state() != State.NEW;
    }

    /**
     * Returns why records of earlier processes may not be in their segments, or empty if they are.
     */
    public Optional<String> notReplayed() {
        return notReplayed;
    }

    /**
     * Called before a log is opened. After a replay that failed, a log without a checkpoint becomes
     * suspect, because nothing tells whether it had records in the journal.
     */
    public JournalState beforeOpening(Path log) throws IOException {
        if (isStarted()
                && notReplayed.isPresent()
                && LogCheckpointFile.readIfIntact(files, log).isEmpty()
                && JournalReplay.wasUsed(files, log)) {
            LossSuspicion.JOURNAL_LOST.mark(files, log);
        }
        boolean inherits = keys.opening(log);
        return new JournalState(
                true,
                notReplayed,
                key -> {
                    keys.reserve(key);
                    return inherits;
                });
    }

    /** Returns whether the journal takes records while it has room. */
    public boolean isRunning() {
        return state() == State.RUNNING;
    }

    /** Returns the state and the use of the journal. Never waits for the disk. */
    public JournalStatus status() {
        synchronized (lock) {
            JournalStatus.State shown =
                    switch (state) {
                        case NEW, CLOSED -> JournalStatus.State.OFF;
                        case RUNNING ->
                                full ? JournalStatus.State.FULL : JournalStatus.State.IN_USE;
                        case PAUSED -> JournalStatus.State.FULL;
                        case ERASING -> JournalStatus.State.IN_USE;
                        case FAILED -> JournalStatus.State.FAILED;
                        case KEPT -> JournalStatus.State.KEPT;
                    };
            return start == null
                    ? new JournalStatus(shown, 0, 0)
                    : new JournalStatus(
                            shown,
                            (durableEnd - start.first()) * JournalBlock.BYTES,
                            (long) start.blocks() * JournalBlock.BYTES);
        }
    }

    /** Returns a key for a log's records, which no record in the journal has. */
    public long newKey() {
        return keys.next();
    }

    /** Returns how long the round in progress has taken so far, or zero if there is none. */
    public Duration outstanding() {
        return rounds.outstanding();
    }

    /**
     * Checks that first block ≤ durable end ≤ next block, that the waiting records would overwrite
     * no needed block, and that the state agrees with them. Simulations call it after every step.
     * Any thread may call it at any time. Never waits for the disk.
     *
     * @throws io.taffrail.model.BrokenInvariantException if one does not hold, which is a bug
     */
    public void checkInvariants() {
        synchronized (lock) {
            int bytes = waiting.bytes();
            check(bytes <= MAX_WAITING_BYTES, "%d bytes wait, too many for a round", bytes);
            check(roundRuns || writing.isEmpty(), "records are being written, but no round runs");
            checkpoints.checkInvariants();
            // Closing empties the journal without waiting for its last round.
            if (start != null && state != State.CLOSED) {
                checkBlocks();
            }
        }
    }

    /** Checks the block numbers. The caller holds {@link #lock}. */
    private void checkBlocks() {
        long first = start.first();
        long end = next + JournalBlock.countFor(waiting.bytes());
        check(first <= durableEnd, "first block %d > durable end %d", first, durableEnd);
        check(durableEnd <= next, "durable end %d > next block %d", durableEnd, next);
        check(end <= start.limit(), "blocks up to %d would overwrite block %d", end, first);
        // A replay ends at the blocks of a round that failed, and would miss all later rounds.
        check(
                state != State.RUNNING || roundRuns || durableEnd == next,
                "the journal takes records, but blocks %d to %d were not written",
                durableEnd,
                next);
        check(
                !emptied || (end == first && !checkpoints.hasNewHolders()),
                "the journal counts as empty, but has records");
        check(
                start.forcedBytes() <= forcedBytes,
                "stored forced bytes %d > forced bytes %d",
                start.forcedBytes(),
                forcedBytes);
        check(next % JournalBlock.PER_PAGE == 0, "next block %d does not begin a page", next);
    }

    // Rounds

    /** Copies a record to the next round. Returns false if the journal does not take it. */
    public boolean add(JournaledLog holder, Request request, JournalRecord.UnwrittenRecord record) {
        synchronized (lock) {
            int bytes = waiting.bytes() + record.bytes();
            full = state == State.RUNNING && next + JournalBlock.countFor(bytes) > start.limit();
            if (state == State.RUNNING && bytes <= MAX_WAITING_BYTES && !full) {
                waiting.add(request, record);
                checkpoints.added(holder);
                emptied = false;
                return true;
            }
        }
        // No round may follow that would start a checkpoint. So try here, in case the last
        // checkpoint lacked space or a file descriptor.
        checkpoints.checkpointIfDue();
        return false;
    }

    /** Starts a round for the records that were added, unless one is due already. */
    public void flush() {
        synchronized (lock) {
            if (roundRuns || waiting.isEmpty()) {
                return;
            }
            roundRuns = true;
        }
        executor.execute(this::runAndContinue);
    }

    /**
     * Runs a round. The next round is a new task, so that tasks which this round has queued for its
     * callers can run first.
     */
    private void runAndContinue() {
        runRound();
        synchronized (lock) {
            roundRuns = false;
        }
        flush();
        checkpoints.afterRound();
    }

    private void runRound() {
        JournalWriteBuffer round;
        JournalStart ring;
        long first;
        long end;
        synchronized (lock) {
            round = waiting;
            waiting = writing;
            writing = round;
            ring = start;
            first = next;
            end = first + JournalBlock.countFor(round.bytes());
            next = end;
        }
        long reached = ring.bytesFor(first, end);
        long fileBytes = ring.fileBytesFor(reached);
        if (!write(ring, first, fileBytes, round)) {
            round.end().forEach(Request::failed);
            return;
        }
        synchronized (lock) {
            durableEnd = end;
            checkpoints.roundForced(end - first);
            forcedBytes = Math.max(forcedBytes, reached);
        }
        if (fileBytes > ring.fileBytes()) {
            storeSize(fileBytes);
        }
        round.end().forEach(Request::durable);
    }

    /**
     * Stores the size of the file before the round is acknowledged. Otherwise a replay could not
     * tell a file that has lost its end from one that had fewer rounds.
     */
    private void storeSize(long fileBytes) {
        rounds.begin();
        try {
            synchronized (startLock) {
                if (isRunning()) {
                    storeStart(0, fileBytes);
                }
            }
        } catch (ResourceExhaustedException | OutOfMemoryError e) { // a write needs direct memory
            LOG.debug("cannot store the journal's size, so the next round tries again", e);
        } catch (IOException e) {
            stop(e);
        } finally {
            rounds.end();
        }
    }

    /** Raises the values in {@code journal-start}. The caller holds {@link #startLock}. */
    private void storeStart(long first, long fileBytes) throws IOException {
        JournalStart raised;
        synchronized (lock) {
            raised =
                    new JournalStart(
                            Math.max(first, start.first()),
                            start.blocks(),
                            forcedBytes,
                            Math.max(forcedBytes, Math.max(fileBytes, start.fileBytes())));
        }
        raised.write(files, directory);
        synchronized (lock) {
            start = raised;
        }
    }

    /** Writes and forces a round. Returns false if its records are not durable. */
    private boolean write(JournalStart ring, long first, long fileBytes, JournalWriteBuffer round) {
        synchronized (fileLock) {
            if (!isRunning()) {
                return false; // a replay ends at the blocks of a round that failed
            }
            rounds.begin();
            try {
                if (fileBytes > ring.fileBytes()) {
                    file.growTo(fileBytes);
                }
                file.writeRound(ring, first, round.encoded());
                onForced.accept(outstanding());
                return true;
            } catch (IOException e) {
                stop(e);
                return false;
            } finally {
                rounds.end();
            }
        }
    }

    /**
     * Stops taking records after a failed write: for a while if a resource was lacking, and
     * otherwise for good.
     */
    private void stop(IOException cause) {
        boolean isTransient = cause instanceof ResourceExhaustedException;
        synchronized (lock) {
            if (state != State.RUNNING && state != State.PAUSED && state != State.ERASING) {
                return;
            }
            state = isTransient ? State.PAUSED : State.FAILED;
        }
        LOG.warn(
                "cannot write the journal in {}, so each log has its own fsyncs until {}: {}",
                directory,
                isTransient ? "there is room again" : "the node is restarted",
                cause.getMessage());
    }

    // Checkpoints

    /**
     * Empties the journal if it still has blocks from before the previous call, because a quiet one
     * would keep copies of deleted records for months. A busy one overwrites them, and is left
     * alone. Call this regularly. Does not block.
     */
    public void eraseOldRecords() {
        checkpoints.eraseOldRecords();
    }

    /**
     * State of the journal at one moment.
     *
     * @param quiet whether no round runs and no record waits
     */
    record Progress(
            State state,
            JournalStart start,
            long durableEnd,
            long forcedBytes,
            boolean quiet,
            boolean emptied) {}

    /** Returns what checkpoints depend on. The caller holds {@link #lock}. */
    Progress progress() {
        return new Progress(
                state, start, durableEnd, forcedBytes, !roundRuns && waiting.isEmpty(), emptied);
    }

    /**
     * Acts on the outcome of a checkpoint. Returns whether its blocks were freed.
     *
     * @param moved start of the journal without the blocks that the checkpoint covers
     * @param stopped whether the journal took no records and had no round when the checkpoint
     *     began, so that it can be emptied
     * @param failure why a log could not be forced, or null if all were
     */
    boolean endCheckpoint(JournalStart moved, boolean stopped, Throwable failure) {
        synchronized (startLock) {
            if (failure != null) {
                LOG.warn(
                        "a log cannot be forced, so the journal in {} keeps its records, and each log has its own fsyncs until the node is restarted: {}",
                        directory,
                        failure.getMessage());
                moveTo(State.KEPT);
                return false;
            }
            return state() != State.CLOSED && free(moved, stopped);
        }
    }

    /** Frees the blocks of the logs that were forced. Returns false if that failed. */
    private boolean free(JournalStart moved, boolean stopped) {
        try {
            if (stopped) {
                empty(moved.emptied(moved.blocks()));
            } else {
                storeStart(moved.first(), 0);
            }
        } catch (ResourceExhaustedException e) {
            LOG.debug("cannot free the journal's blocks yet", e);
            synchronized (lock) {
                if (state == State.ERASING) {
                    state = State.PAUSED;
                }
            }
            return false;
        } catch (IOException e) {
            stop(e);
            moveTo(State.KEPT);
            return false;
        }
        synchronized (lock) {
            full = false;
            if (stopped && (state == State.PAUSED || state == State.ERASING)) {
                state = State.RUNNING;
            }
        }
        return true;
    }

    // Closing

    /**
     * Closes the journal after its logs. Empties it, unless a log could not be forced. Blocks.
     *
     * @throws IOException if it was not emptied for another reason; the next start replays it
     */
    public void close() throws IOException {
        synchronized (startLock) {
            boolean usable;
            List<JournaledLog> remaining;
            JournalStart last;
            synchronized (lock) {
                usable = state != State.NEW && state != State.KEPT && state != State.CLOSED;
                state = State.CLOSED;
                remaining = checkpoints.allHolders();
                last = start;
            }
            try {
                if (usable && remaining.stream().allMatch(Journal::isForced)) {
                    empty(last.emptied(last.blocks()));
                }
            } finally {
                abandon();
            }
        }
    }

    private static boolean isForced(JournaledLog holder) {
        CompletableFuture<Void> forced = holder.force();
        return forced.isDone() && !forced.isCompletedExceptionally();
    }

    /** Closes the file without writing anything, as a crash of the process would. */
    public void abandon() {
        moveTo(State.CLOSED);
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException e) {
            LOG.debug("could not close the journal; all that counts was forced", e);
        }
    }
}
