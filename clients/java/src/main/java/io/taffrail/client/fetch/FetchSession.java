// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.fetch;

import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Routing;
import io.taffrail.client.Consumer.Position;
import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.ConsumerSettings;
import io.taffrail.client.ConsumerSettings.OutOfRangePolicy;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.Failure;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.connection.OutageLog;
import io.taffrail.client.connection.Route;
import io.taffrail.client.connection.Traffic;
import io.taffrail.model.Futures;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Open slots of a consumer. Keeps one slot open for each assigned partition, at a follower in the
 * client's rack, at its leader, or through a forwarding broker, and decides what to do when one
 * ends. Thread-safe. Its monitor is the consumer's lock, which is never held while records are
 * decoded.
 */
final class FetchSession implements FetchStream.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(FetchSession.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    /**
     * Time after which an unanswered opening fails. A broker waits up to 2 s for its metadata, and
     * a forwarding broker may have to find the leader as well.
     */
    private static final long OPENING_PATIENCE_NANOS = Duration.ofSeconds(6).toNanos();

    /** Time that a former leader gets to send its last responses. */
    private static final Duration GRACE_FOR_FORMER_LEADER = Duration.ofMillis(100);

    private static final long START_PATIENCE_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long LEAST_WINDOW_BYTES = 64 << 10;

    /** Larger than any topic allows. Credit limits how much arrives. */
    private static final int MAX_MESSAGE_BYTES = 200 << 20;

    /** Decoder of a reader while the polling thread uses it. */
    record Loan(PartitionReader reader, ChunkDecoder decoder, int turn) {}

    private final ConsumerSettings settings;
    private final Connection connection;
    private final Map<PartitionRef, PartitionReader> readers = new LinkedHashMap<>();

    /** Readers that may have records, in the order of their turns. Has all that do. */
    private final Set<PartitionReader> ready = new LinkedHashSet<>();

    /** Readers that may have a failure. Has all that do. */
    private final Set<PartitionReader> failed = new LinkedHashSet<>();

    private final Map<HostPort, FetchStream> streams = new HashMap<>();
    private final Runnable onNews = this::lookForNewLeaders;
    private final Traffic lane;
    private final FetchMemory memory;
    private final OutageLog outage =
            new OutageLog("some partitions of a consumer", System::nanoTime);
    private PartitionReader overdue; // whose expired token poll must report; null if none
    private PartitionReader unstarted; // whose start was awaited in vain; null if none
    private boolean woken;
    private boolean closed;

    FetchSession(ConsumerSettings settings, Connection connection) {
        this.settings = settings;
        this.memory = new FetchMemory(settings.maxBufferedBytes());
        this.connection = connection;
        this.lane = connection.channels().lanes().enter();
        connection.metadata().addListener(onNews);
        connection.later(TICK, this::tick);
    }

    /** Moves readers to new leaders. Called after each metadata update. */
    private synchronized void lookForNewLeaders() {
        if (closed) {
            return;
        }
        notifyAll(); // for awaitStart
        for (PartitionReader reader : List.copyOf(readers.values())) {
            if (!hasNewerLeader(reader)) {
                continue;
            }
            if (reader.slot().isPresent()) {
                FetchStream.Slot former = reader.slot().get();
                connection.later(GRACE_FOR_FORMER_LEADER, () -> leave(reader, former));
            } else if (reader.needsSlot()) {
                reader.backoff().reset();
                reader.leaveSlot(); // cancels the delayed attempt to open one
                open(reader);
            }
        }
    }

    private boolean hasNewerLeader(PartitionReader reader) {
        return connection
                .metadata()
                .leader(reader.partition())
                .filter(leader -> leader.id().isPresent() && leader.epoch() > reader.triedEpoch())
                .isPresent();
    }

    /**
     * Leaves a former leader that did not close the slot itself, because it hangs or is
     * disconnected.
     */
    private synchronized void leave(PartitionReader reader, FetchStream.Slot former) {
        if (!closed && reader.isAt(former) && hasNewerLeader(reader)) {
            reader.leaveSlot();
            open(reader);
        }
    }

    /** Ends detours, and slots and streams whose broker no longer answers. Called once a second. */
    private synchronized void tick() {
        if (closed) {
            return;
        }
        connection.later(TICK, this::tick);
        long now = System.nanoTime();
        for (PartitionReader reader : List.copyOf(readers.values())) {
            if (reader.slot().filter(slot -> slot.isAtSilentFollower(now)).isPresent()) {
                leaveFollower(reader);
            } else if (reader.opensSince(OPENING_PATIENCE_NANOS, now)) {
                FetchStream.Slot silent = reader.slot().orElseThrow();
                connection.channels().failed(silent.address());
                onClosed(
                        silent,
                        Failure.local(
                                "the broker did not open the partition in time", silent.address()));
            } else if (hasBetterRoute(reader)) {
                reader.leaveSlot();
                open(reader);
            } else if (memory.hasWaiting() && reader.isPaused() && reader.hasFetched()) {
                memory.defer(reader);
                reader.leaveSlot();
            }
        }
        memory.endTurns();
        openInTurn();
        List.copyOf(streams.values()).forEach(stream -> stream.breakOffIfSilent(now));
        outage.follow(lastFailure(), connection.channels().outageLog());
    }

    /** Opens the slots of readers that have waited for memory. */
    private void openInTurn() {
        while (memory.hasWaiting()) {
            Optional<PartitionReader> next = memory.nextTurn(isStarved());
            if (next.isEmpty()) {
                return;
            }
            open(next.get());
        }
    }

    private boolean isStarved() {
        return ready.stream().noneMatch(PartitionReader::hasRecords);
    }

    private boolean hasBetterRoute(PartitionReader reader) {
        return mayEndDetour(reader)
                || (reader.slot().filter(slot -> !slot.isAtFollower()).isPresent()
                        && routeToFollower(reader).isPresent());
    }

    private Optional<Route> routeToFollower(PartitionReader reader) {
        return connection
                .metadata()
                .routeToFollower(reader.partition())
                .filter(route -> !reader.followerPause().lasts(System.nanoTime()));
    }

    /** Continues at the leader, whose answer alone decides about errors (P28). */
    private void leaveFollower(PartitionReader reader) {
        reader.followerPause().begin(System.nanoTime());
        reader.leaveSlot();
        open(reader);
    }

    synchronized void assign(Collection<PartitionReader> assigned) {
        requireOpen();
        for (PartitionReader reader : assigned) {
            unassign(reader.partition());
            readers.put(reader.partition(), reader);
            reader.countIn(memory::add);
        }
        assigned.forEach(this::open);
        notifyAll();
        awaitStarts(assigned);
    }

    /**
     * Waits until starts at the end of the log have their offsets, so that they miss no later
     * record.
     */
    private void awaitStarts(Collection<PartitionReader> started) {
        // A loop over partitions waits only once in an outage.
        boolean isStuck = unstarted != null && lacksStart(unstarted);
        long patienceNanos =
                Math.min(START_PATIENCE_NANOS, connection.settings().connectTimeout().toNanos());
        long deadlineNanos = System.nanoTime() + (isStuck ? 0 : patienceNanos);
        started.forEach(reader -> awaitStart(reader, deadlineNanos));
        List<PartitionReader> late = started.stream().filter(this::lacksStart).toList();
        if (!late.isEmpty()) {
            unstarted = isStuck ? unstarted : late.get(0);
            HealthLog.LOG.warn(
                    "no broker has named the end of {} yet, so this consumer may miss the records"
                            + " that are stored until one does",
                    late.stream().map(PartitionReader::partition).toList());
        }
    }

    /** Does not wait for a missing topic, which the caller may be about to create. */
    private void awaitStart(PartitionReader reader, long deadlineNanos) {
        try {
            while (lacksStart(reader)
                    && !woken
                    && !connection.metadata().isMissing(reader.partition().topic())
                    && deadlineNanos - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean lacksStart(PartitionReader reader) {
        return !closed && reader.awaitsEndOfLog() && readers.get(reader.partition()) == reader;
    }

    synchronized void unassign(PartitionRef partition) {
        PartitionReader left = readers.remove(partition);
        if (left != null) {
            ready.remove(left);
            failed.remove(left);
            memory.forget(left);
            left.leaveSlot();
        }
    }

    synchronized Set<PartitionRef> assignment() {
        return Set.copyOf(readers.keySet());
    }

    synchronized void seek(PartitionRef partition, StartFrom start) {
        PartitionReader reader = reader(partition);
        reader.seek(start);
        memory.forget(reader);
        open(reader);
        notifyAll();
        awaitStarts(List.of(reader));
    }

    synchronized void setPaused(Collection<PartitionRef> partitions, boolean paused) {
        for (PartitionRef partition : partitions) {
            reader(partition).setPaused(paused);
            ready.add(reader(partition));
            if (memory.isDeferred(reader(partition))) {
                open(reader(partition));
            }
        }
        openInTurn();
        notifyAll();
    }

    synchronized Set<PartitionRef> paused() {
        return readers.values().stream()
                .filter(PartitionReader::isPaused)
                .map(PartitionReader::partition)
                .collect(Collectors.toUnmodifiableSet());
    }

    synchronized Position position(PartitionRef partition) {
        return reader(partition).position();
    }

    synchronized OptionalLong highWatermark(PartitionRef partition) {
        return reader(partition).highWatermark();
    }

    synchronized Optional<TaffrailException> lastFailure() {
        return readers.values().stream().flatMap(each -> each.lastFailure().stream()).findFirst();
    }

    /** Returns the partitions that cannot be read, and why. */
    synchronized Map<PartitionRef, TaffrailException> failures() {
        Map<PartitionRef, TaffrailException> failures = new HashMap<>();
        for (PartitionReader reader : readers.values()) {
            reader.failure().ifPresent(why -> failures.put(reader.partition(), why));
        }
        return failures;
    }

    synchronized boolean isFinished() {
        return !readers.isEmpty()
                && readers.values().stream().allMatch(PartitionReader::isFinished);
    }

    private PartitionReader reader(PartitionRef partition) {
        PartitionReader reader = readers.get(partition);
        if (reader == null) {
            throw new IllegalStateException(partition + " is not assigned to this consumer");
        }
        return reader;
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the consumer is closed");
        }
    }

    /** Opens a slot as soon as the topic's metadata is available. */
    private void open(PartitionReader reader) {
        if (closed || !reader.needsSlot() || readers.get(reader.partition()) != reader) {
            return;
        }
        if (memory.isDeferred(reader)) {
            memory.awaitTurn(reader);
            return;
        }
        reader.setOpening(true);
        int turn = reader.turn();
        var unused =
                connection
                        .metadata()
                        .topic(reader.partition().topic())
                        .whenComplete((topic, failure) -> onMetadata(reader, turn, failure));
    }

    private synchronized void onMetadata(PartitionReader reader, int turn, Throwable failure) {
        if (closed || reader.turn() != turn || readers.get(reader.partition()) != reader) {
            return;
        }
        if (failure == null) {
            openSlot(reader);
            return;
        }
        reader.setOpening(false);
        TaffrailException why = unwrap(failure);
        if (why.retriable() && !connection.settings().waitForBroker()) {
            reader.attemptFailed(why);
            reopenLater(reader, TICK);
        } else {
            fail(reader, why);
            notifyAll();
        }
    }

    private static TaffrailException unwrap(Throwable failure) {
        Throwable cause = Futures.causeOf(failure);
        if (cause instanceof TaffrailException refused) {
            return refused;
        }
        throw new IllegalStateException(
                "the request for metadata failed with an unexpected exception", cause);
    }

    private void openSlot(PartitionReader reader) {
        Optional<Route> follower = routeToFollower(reader);
        Route route = follower.orElseGet(() -> connection.metadata().route(reader.partition()));
        long window = Math.max(LEAST_WINDOW_BYTES, settings.maxBufferedBytes() / readers.size());
        FetchOpen.Builder open =
                FetchOpen.newBuilder()
                        .setTopic(reader.partition().topic())
                        .setPartition(reader.partition().partition())
                        .setStart(reader.startPosition())
                        .setMaxMessageBytes(MAX_MESSAGE_BYTES)
                        .setVerifiesChecksums(settings.checkCrcs() && !reader.isAtFailedCheck())
                        .setDemand(Demand.newBuilder().setBytes(window));
        Optional<String> topicId = reader.topicId().map(TopicId::toString).or(route::topicId);
        topicId.ifPresent(open::setTopicId);
        if (topicId.equals(route.topicId())) { // else the epoch is another topic's
            route.leaderEpoch().ifPresent(open::setLeaderEpoch);
        }
        reader.endOffset().ifPresent(open::setEndOffset);
        if (follower.isPresent()) {
            open.setRouting(Routing.ROUTING_DIRECT_ONLY).setAllowFollower(true);
        }
        FetchStream stream = streams.get(route.address());
        if (stream == null || stream.hasEnded()) {
            stream =
                    new FetchStream(
                            route.address(), connection.channels(), lane, this, this::soon, this);
            streams.put(route.address(), stream);
        }
        reader.useSlot(stream.open(reader, open.build()), window, route, System.nanoTime());
    }

    private void soon(Runnable task) {
        connection.later(Duration.ZERO, task);
    }

    @Override
    public void onResponse(FetchStream.Slot slot, FetchResponse response) {
        PartitionReader reader = slot.reader();
        if (!reader.isAt(slot)) {
            return;
        }
        if (response.hasOpened()) {
            connection.metadata().learn(reader.partition(), response.getOpened());
            notifyAll(); // for awaitStart
        }
        reader.onResponse(response);
        keepOrDefer(reader, response);
        if (response.hasOpened() && mayEndDetour(reader)) {
            reader.leaveSlot();
            open(reader);
        }
        if (reader.hasRecords() || reader.isFinished()) {
            ready.add(reader);
            notifyAll();
        }
    }

    /** Keeps the records of a response if there is room, or if poll has no others. */
    private void keepOrDefer(PartitionReader reader, FetchResponse response) {
        long bytes = response.getCostBytes();
        if (bytes > 0) {
            memory.endTurn(reader);
        }
        if (bytes == 0 || memory.hasRoom(bytes) || (!reader.isPaused() && isStarved())) {
            reader.keep(response);
        } else {
            memory.defer(reader);
            open(reader);
        }
    }

    /** Returns whether a reader may now move from a forwarding broker to the leader. */
    private boolean mayEndDetour(PartitionReader reader) {
        return reader.isOnDetour()
                && connection
                        .metadata()
                        .isDetourOver(reader.partition(), reader.slot().orElseThrow().address())
                && reader.mayMove(System.nanoTime());
    }

    @Override
    public void onClosed(FetchStream.Slot slot, Failure failure) {
        PartitionReader reader = slot.reader();
        if (!reader.isAt(slot)) {
            return;
        }
        if (failure.code() == io.grpc.Status.Code.OK) {
            reader.onEndReached();
        } else if (slot.isAtFollower()) {
            leaveFollower(reader);
        } else if (failure.is(LogError.CORRUPT_LOG) && reader.hasFetched()) {
            reader.onDamageAhead();
        } else {
            reader.leaveSlot();
            connection.metadata().learn(reader.partition(), failure);
            if (failure.is(LogError.LEADER_UNKNOWN)) {
                connection.metadata().doubt(slot.address());
            }
            LOG.debug("{}: {}", reader.partition(), failure.message());
            decide(reader, failure);
        }
        notifyAll();
    }

    private void decide(PartitionReader reader, Failure failure) {
        Optional<StartFrom> elsewhere = elsewhere(reader, failure);
        if (failure.passes()) {
            reader.attemptFailed(failure.toException("cannot read " + reader.partition()));
            reopenLater(reader, reader.backoff().after(failure));
            if (failure.isTokenOverdue()) {
                overdue = reader;
            }
        } else if (elsewhere.isPresent()) {
            LOG.warn(
                    "{}; continuing at {}",
                    naming(reader.partition(), failure.message()),
                    describe(elsewhere.get()));
            reader.seek(elsewhere.get());
            reopenLater(reader, reader.backoff().after(failure));
        } else {
            fail(reader, failure.toException("cannot read " + reader.partition()));
        }
    }

    /** Returns a broker's message, with the partition before it unless the message names it. */
    private static String naming(PartitionRef partition, String message) {
        return message.contains(partition.toString()) ? message : partition + ": " + message;
    }

    private static String describe(StartFrom start) {
        if (start instanceof StartFrom.AtOffset at) {
            return "offset " + at.offset();
        }
        return start instanceof StartFrom.Earliest ? "the earliest record" : "the end of the log";
    }

    /** Returns where to continue according to the settings if the position is not in the log. */
    private Optional<StartFrom> elsewhere(PartitionReader reader, Failure failure) {
        if (failure.is(LogError.OFFSET_OUT_OF_RANGE)
                && reader.isFoundStartBelow(failure.number("log_start_offset").orElse(0))) {
            return Optional.of(StartFrom.earliest());
        }
        if (settings.outOfRange() == OutOfRangePolicy.FAIL) {
            return Optional.empty();
        }
        if (failure.is(LogError.LOG_TRUNCATED)) {
            OptionalLong cut = failure.number("diverging_offset");
            return cut.isPresent()
                    ? Optional.of(StartFrom.offset(cut.getAsLong()))
                    : Optional.of(policyStart(reader, failure));
        }
        return failure.is(LogError.OFFSET_OUT_OF_RANGE)
                ? Optional.of(policyStart(reader, failure))
                : Optional.empty();
    }

    private StartFrom policyStart(PartitionReader reader, Failure failure) {
        boolean atLatest =
                switch (settings.outOfRange()) {
                    case NEAREST -> isBehind(reader, failure.number("high_watermark"));
                    case LATEST -> true;
                    case EARLIEST, FAIL -> false;
                };
        return atLatest ? StartFrom.latest() : StartFrom.earliest();
    }

    private static boolean isBehind(PartitionReader reader, OptionalLong highWatermark) {
        OptionalLong offset = reader.position().offset();
        return offset.isPresent()
                && highWatermark.isPresent()
                && offset.getAsLong() > highWatermark.getAsLong();
    }

    private void reopenLater(PartitionReader reader, Duration delay) {
        int turn = reader.turn();
        connection.later(
                delay,
                () -> {
                    synchronized (this) {
                        if (reader.turn() == turn) {
                            open(reader);
                        }
                    }
                });
    }

    private void fail(PartitionReader reader, TaffrailException why) {
        reader.fail(why);
        failed.add(reader);
    }

    private static boolean isFailureDue(PartitionReader reader) {
        return reader.failure().isPresent() && !reader.isPaused();
    }

    /**
     * Throws the failure of a partition that cannot be read. If the failure may pass, the partition
     * is tried again afterwards.
     */
    synchronized void throwFailure() {
        requireOpen();
        Optional<TaffrailException> expired =
                Optional.ofNullable(overdue).flatMap(PartitionReader::lastFailure);
        overdue = null;
        if (expired.isPresent()) {
            throw expired.get();
        }
        failed.removeIf(reader -> reader.failure().isEmpty());
        for (PartitionReader reader : failed) {
            if (isFailureDue(reader)) {
                TaffrailException failure = reader.failure().get();
                if (failure.retriable()) {
                    reader.clearFailure();
                    ready.add(reader);
                    open(reader);
                }
                throw failure;
            }
        }
    }

    /**
     * Returns the decoder of the next records, or null if there are none. Partitions take turns.
     */
    synchronized Loan lend() {
        while (!ready.isEmpty()) {
            PartitionReader reader = ready.iterator().next();
            ready.remove(reader);
            if (reader.hasRecords()) {
                ready.add(reader); // behind the other partitions
                return new Loan(reader, reader.decoder(settings.checkCrcs()), reader.turn());
            }
        }
        return null;
    }

    /**
     * Decodes records and advances the partition's position behind them. Discards the records if
     * the reader was moved meanwhile.
     */
    void takeBack(Loan loan, List<ConsumerRecord> records, int max) {
        TaffrailException damage = null;
        try {
            loan.decoder().decode(records, max);
        } catch (TaffrailException e) {
            damage = e;
        }
        synchronized (this) {
            PartitionReader reader = loan.reader();
            if (reader.turn() != loan.turn()) {
                records.clear(); // fetched again from the position
                return;
            }
            if (memory.hasWaiting() && reader.isBehind()) {
                memory.defer(reader); // with more credit it would keep its memory for ever
            }
            reader.returned(loan.decoder(), records);
            if (damage != null) {
                onUndecodable(reader, damage);
            }
            open(reader); // if damage or a lack of memory has ended its slot
            openInTurn();
        }
    }

    /** Fetches a damaged batch once more, so that the broker verifies it and has it repaired. */
    private void onUndecodable(PartitionReader reader, TaffrailException why) {
        reader.leaveSlot();
        if (why.reason().equals(Optional.of(LogError.CORRUPT_LOG)) && !reader.isAtFailedCheck()) {
            LOG.warn("{}; fetching it again", why.getMessage());
            reader.onFailedCheck();
        } else {
            fail(reader, why);
        }
    }

    /** Sends the credit for the records that were taken back. */
    synchronized void sendGrants() {
        streams.values().forEach(FetchStream::flush);
    }

    /**
     * Waits until there are records, a failure to throw or an interrupt. Returns false if {@code
     * poll} must return without them.
     */
    synchronized boolean awaitRecords(long deadlineNanos) {
        while (overdue == null
                && isStarved()
                && failed.stream().noneMatch(FetchSession::isFailureDue)) {
            long leftMs =
                    TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime() + 999_999);
            if (woken || closed || isFinished() || leftMs <= 0) {
                woken = false;
                return false;
            }
            try {
                wait(leftMs);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return true;
            }
        }
        return true;
    }

    synchronized void wakeup() {
        woken = true;
        notifyAll();
    }

    /** Closes the session. Returns false if it was closed before. */
    synchronized boolean close() {
        if (closed) {
            return false;
        }
        closed = true;
        connection.channels().lanes().leave(lane);
        connection.metadata().removeListener(onNews);
        readers.values().forEach(PartitionReader::leaveSlot);
        streams.values().stream().filter(stream -> !stream.hasEnded()).forEach(FetchStream::finish);
        notifyAll();
        return true;
    }
}
