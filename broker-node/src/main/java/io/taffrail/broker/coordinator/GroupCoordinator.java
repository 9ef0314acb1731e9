// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.rpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.broker.Subscription;
import io.taffrail.broker.coordinator.GroupAccess.MemberLink;
import io.taffrail.broker.coordinator.GroupMemory.Lease;
import io.taffrail.broker.group.CoordinatorRules;
import io.taffrail.broker.group.CoordinatorState;
import io.taffrail.broker.group.Decision;
import io.taffrail.broker.group.Event;
import io.taffrail.broker.group.GroupLimits;
import io.taffrail.broker.group.Message;
import io.taffrail.broker.group.Moment;
import io.taffrail.broker.group.Reply;
import io.taffrail.broker.group.StartQuery;
import io.taffrail.broker.group.WriterShare;
import io.taffrail.broker.replication.AppendTicket;
import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.logstore.AppendResult;
import io.taffrail.model.Acks;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.ProducedBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Coordinator of the groups of one partition of {@code __groups}, in one leader epoch. Lets {@link
 * CoordinatorRules} decide about events, appends the records, and sends messages and answers once
 * these are committed (G6). The next decision waits only for the write.
 *
 * <p>Its state belongs to the coordinators' thread. Methods may be called from any thread, unless
 * their comments say otherwise.
 */
final class GroupCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(GroupCoordinator.class);

    /** Maximum number of events in one decision. */
    private static final int MAX_EVENTS = 1_000;

    /** Number of waiting events above which no more members and calls are accepted. */
    private static final int MAX_WAITING = 20_000;

    /** Time for a write, after which the coordinator starts again. */
    private static final Duration APPEND_TIMEOUT = Duration.ofMinutes(1);

    private final PartitionLeader leader;
    private final CoordinatorEnvironment environment;
    private final CoordinatorTime time;
    private final AtomicLong lastStream = new AtomicLong();
    private final AtomicBoolean progressQueued = new AtomicBoolean();

    /** Streams whose answer to a heartbeat waits for a decision. A second one would add nothing. */
    private final Set<Long> answered = ConcurrentHashMap.newKeySet();

    // For the coordinators' thread only
    private final Deque<Task> waiting = new ArrayDeque<>();
    private final Outbox outbox = new Outbox();
    private final Map<Long, MemberStream> streams = new HashMap<>();
    private final PositionReview review;
    private final PendingMarkers markers;
    private final MarkerWaits markerWaits = new MarkerWaits();
    private final ExpiryWatch expiry;
    private Subscription progress = () -> {};
    private CoordinatorState state;
    private List<Task> deciding = List.of(); // neither waiting nor in the outbox
    private long endOffset;
    private boolean turnQueued;
    private boolean writing; // the records of a decision, on another thread
    private boolean refused;
    private Optional<LogFailure> ended = Optional.empty();

    /**
     * Event with the receiver of its reply, if a caller waits for one, or with the memory of a
     * member's request.
     */
    private record Task(Event event, Optional<Consumer<Reply>> caller, Optional<Lease> lease) {
        void refuse(LogFailure why) {
            lease.ifPresent(Lease::end);
            caller.ifPresent(waiting -> waiting.accept(new Reply.Refused(why)));
        }
    }

    /**
     * Creates a coordinator.
     *
     * @param state state at the beginning of the epoch
     * @param endOffset end of the log from which it was read
     * @param writtenMs time of the last record in that log
     */
    GroupCoordinator(
            PartitionLeader leader,
            CoordinatorState state,
            long endOffset,
            long writtenMs,
            CoordinatorEnvironment environment) {
        this.leader = leader;
        this.state = state;
        this.endOffset = endOffset;
        this.environment = environment;
        this.time = environment.time().fork();
        this.review = new PositionReview(state, environment, this::add);
        this.markers = new PendingMarkers(environment);
        this.expiry = new ExpiryWatch(writtenMs, time.now());
    }

    /** Begins to follow the high watermark. Called once, on the coordinators' thread. */
    void start() {
        environment.memory().add(state);
        markOnceCommitted(PendingMarkers.of(state.table().writers()));
        progress = leader.subscribe(this::onProgressSoon);
        onProgress(); // the leadership may have ended before
    }

    // Requests

    /** Decides about an event. The future completes with the reply, and never fails. */
    CompletableFuture<Reply> ask(Event event) {
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        environment.run(() -> add(new Task(event, Optional.of(reply::complete), Optional.empty())));
        return reply;
    }

    /**
     * Returns a view of the state once everything in it is committed. Fails with a {@link
     * StatusRuntimeException} if that does not happen, or with the one that {@code view} throws.
     */
    <T> CompletableFuture<T> read(Function<CoordinatorState, T> view) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        environment.run(() -> read(view, answer));
        return answer;
    }

    private <T> void read(Function<CoordinatorState, T> view, CompletableFuture<T> answer) {
        Consumer<LogFailure> fail =
                why -> answer.completeExceptionally(StatusTranslator.toException(why));
        if (ended.isPresent()) {
            fail.accept(ended.get());
            return;
        }
        CoordinatorState now = state;
        outbox.add(endOffset, time.ms(), () -> complete(answer, () -> view.apply(now)), fail);
        sendCommitted();
    }

    private static <T> void complete(CompletableFuture<T> answer, Supplier<T> view) {
        try {
            answer.complete(view.get());
        } catch (StatusRuntimeException e) {
            answer.completeExceptionally(e);
        }
    }

    /**
     * Completes when the partitions have confirmed the commits of a group's replaced writers. Fails
     * with a {@link StatusRuntimeException} if that takes too long.
     */
    CompletableFuture<Void> awaitMarkers(String groupId) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        environment.run(
                () -> {
                    markerWaits.add(state.table().writers().unsettled(groupId), time.ms(), done);
                    ended.ifPresent(markerWaits::end);
                });
        return done;
    }

    /**
     * Connects a member.
     *
     * @param first request whose {@code open} has the member's id
     */
    MemberLink join(JoinRequest first, Caller caller, MemberStream stream) {
        Link link = new Link(lastStream.incrementAndGet(), stream);
        Optional<Lease> lease = admit(first);
        if (lease.isEmpty()) {
            stream.end(StatusTranslator.toStatus(environment.memory().busy()));
            return link;
        }
        Event.Opened opened =
                new Event.Opened(
                        link.number,
                        first.getOpen().getGroupId(),
                        first.getOpen().getMemberId(),
                        GroupTranslator.toModel(first.getOpen(), caller),
                        GroupTranslator.toModels(first.getOpen().getOwnedList()));
        environment.run(() -> open(opened, stream, lease.get()));
        if (first.getReleasedCount() > 0 || first.getLeave()) {
            link.pass(first, Optional.empty()); // the same lease covers it
        }
        return link;
    }

    private Optional<Lease> admit(JoinRequest request) {
        return environment.memory().admit(leader.partition().partition(), RequestSizes.of(request));
    }

    private void open(Event.Opened opened, MemberStream stream, Lease lease) {
        Optional<LogFailure> refusal = ended.or(this::overload);
        if (refusal.isPresent()) {
            lease.end();
            stream.end(StatusTranslator.toStatus(refusal.get()));
            return;
        }
        streams.put(opened.stream(), stream);
        add(new Task(opened, Optional.empty(), Optional.of(lease)));
    }

    private final class Link implements MemberLink {
        private final long number;
        private final MemberStream stream;
        private volatile boolean dropped;

        Link(long number, MemberStream stream) {
            this.number = number;
            this.stream = stream;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void send(JoinRequest request) {
            if (dropped) {
                return;
            }
            if (request.getReleasedCount() == 0 && !request.getLeave()) {
                if (answered.add(number)) {
                    pass(request, Optional.empty());
                }
                return;
            }
            Optional<Lease> lease = admit(request);
            if (lease.isPresent()) {
                pass(request, lease);
                return;
            }
            dropped = true; // the member repeats its releases on its next stream
            LogFailure why =
                    LogFailure.of(LogError.RECONNECT, environment.memory().busy().message());
            stream.end(StatusTranslator.toStatus(why));
            report(new Event.Ended(number, true));
        }

        private void pass(JoinRequest request, Optional<Lease> lease) {
            Event heard =
                    new Event.Heard(
                            number,
                            GroupTranslator.toModels(request.getReleasedList()),
                            request.getLeave());
            environment.run(
                    () -> {
                        if (streams.containsKey(number)) {
                            add(new Task(heard, Optional.empty(), lease));
                        } else { // refused or ended
                            answered.remove(number);
                            lease.ifPresent(Lease::end);
                        }
                    });
        }

        @Override
        public void disconnect() {
            end(new Event.Ended(number, false));
        }

        @Override
        public void abandon() {
            end(new Event.Ended(number, true));
        }

        @Override
        public void dismiss() {
            end(new Event.Dismissed(number));
        }

        private void end(Event how) {
            stream.close();
            report(how);
        }

        private void report(Event how) {
            environment.run(
                    () -> {
                        if (streams.remove(number) != null) {
                            add(how);
                        }
                    });
        }
    }

    // Events, on the coordinators' thread

    /** Adds an event that no caller waits for. Called on the coordinators' thread. */
    void add(Event event) {
        add(new Task(event, Optional.empty(), Optional.empty()));
    }

    private void add(Task task) {
        Optional<LogFailure> refusal = task.caller().isPresent() ? ended.or(this::overload) : ended;
        if (refusal.isPresent()) {
            task.refuse(refusal.get());
            return;
        }
        waiting.add(task);
        if (!turnQueued) {
            turnQueued = true;
            environment.run(this::turn); // after all events that have arrived by now
        }
    }

    private Optional<LogFailure> overload() {
        return waiting.size() < MAX_WAITING
                ? Optional.empty()
                : Optional.of(
                        LogFailure.of(
                                LogError.OVERLOADED,
                                "%d events wait for the coordinator %s"
                                        .formatted(waiting.size(), leader.partition())));
    }

    /**
     * Does what depends on time. Called several times per second, on the coordinators' thread. Also
     * tries again what the log refused.
     */
    void tick() {
        if (writing) {
            return; // time stands still, because members get no heartbeats meanwhile (G13)
        }
        long nowMs = time.ms();
        if (!refused && waiting.size() < MAX_EVENTS) { // else corrections would pile up
            review.tick(state, nowMs);
        }
        refused = false;
        outbox.expire(nowMs);
        markerWaits.tick(state.table().writers(), nowMs);
        markers.tick(state.table().writers(), nowMs);
        markers.takeConfirmed().ifPresent(this::add);
        expiry.tick(time.now()).ifPresent(this::putFirst);
        if (!waiting.isEmpty()
                || !state.rosters().isEmpty()
                || !state.renewals().isEmpty()
                || nowMs >= state.cleanUpMs()) {
            waiting.removeIf(task -> task.event() instanceof Event.Tick);
            add(new Event.Tick());
        }
    }

    /**
     * Puts {@link Event.Running} before all other events. It has a caller, so that it is dropped if
     * the log refuses it, and does not hold up decisions that write nothing.
     */
    private void putFirst(Event running) {
        waiting.removeIf(task -> task.event() instanceof Event.Running);
        waiting.addFirst(new Task(running, Optional.of(reply -> {}), Optional.empty()));
    }

    private void turn() {
        markers.takeConfirmed().ifPresent(this::add);
        turnQueued = false;
        decideAfter(() -> {});
    }

    private void decideAfter(Runnable first) {
        try {
            first.run();
            while (!waiting.isEmpty() && !writing && !refused && ended.isEmpty()) {
                decide(Math.min(waiting.size(), MAX_EVENTS));
            }
        } catch (RuntimeException e) {
            LOG.error("the coordinator {} failed and starts again", leader.partition(), e);
            end(startsAgain());
        }
    }

    private LogFailure startsAgain() {
        return LogFailure.of(
                LogError.RECONNECT,
                "the coordinator %s starts again".formatted(leader.partition()));
    }

    /** Decides about the first {@code count} events that wait. */
    private void decide(int count) {
        List<Task> tasks = waiting.stream().limit(count).toList();
        Moment now = time.now();
        Decision decision =
                environment
                        .rules()
                        .decide(
                                state,
                                tasks.stream().map(Task::event).toList(),
                                now,
                                environment.timeouts(),
                                environment.memory().roomFor(state));
        List<ProducedBatch> batches = GroupLog.batches(decision.records(), now.wallMs());
        Optional<Event> running = batches.isEmpty() ? Optional.empty() : expiry.beforeWrite(now);
        if (running.isPresent() && !(tasks.get(0).event() instanceof Event.Running)) {
            putFirst(running.get());
            return;
        }
        if (batches.size() > 1 && count > 1) {
            decide(count / 2);
            return;
        }
        if (batches.size() > 1 && tasks.get(0).event() instanceof Event.Transact) { // T5
            waiting.remove()
                    .refuse(
                            LogFailure.of(
                                    LogError.OVERLOADED,
                                    "the decision about the transaction does not fit into one batch"));
            return;
        }
        tasks.forEach(task -> waiting.remove());
        deciding = tasks;
        decision.heartbeats().forEach(this::heartbeat);
        if (batches.isEmpty()) {
            accept(tasks, decision, now);
            return;
        }
        writing = true;
        CompletableFuture<AppendTicket> ticket =
                leader.submit(
                        batches, OptionalLong.of(endOffset), Acks.ALL, APPEND_TIMEOUT, () -> true);
        Lease growth = environment.memory().reserve(state, decision);
        Runnable onWritten =
                () -> {
                    growth.end();
                    onWritten(tasks, decision, now, ticket.join());
                };
        var unused =
                ticket.whenCompleteAsync(
                        (none, thrown) -> decideAfter(onWritten), environment::run);
    }

    private void onWritten(List<Task> tasks, Decision decision, Moment now, AppendTicket ticket) {
        writing = false;
        Optional<LogFailure> refusal = ended.or(() -> appended(ticket));
        if (refusal.isPresent()) {
            refuse(tasks, refusal.get());
        } else {
            accept(tasks, decision, now);
        }
    }

    private void heartbeat(long stream) {
        Optional.ofNullable(streams.get(stream)).ifPresent(MemberStream::heartbeat);
    }

    /** Notes the new end of the log. Returns why it has refused the records, if it has. */
    private Optional<LogFailure> appended(AppendTicket ticket) {
        if (ticket instanceof AppendTicket.Refused refusal) {
            if (refusal.batch() > 0
                    || refusal.failure().error() == LogError.OFFSET_MISMATCH
                    || refusal.failure().error() == LogError.NOT_COMMITTED_IN_TIME) {
                LOG.error(
                        "the log {} may differ from the state of its coordinator, which starts again:"
                                + " {}",
                        leader.partition(),
                        refusal.failure().summary());
                end(startsAgain());
            }
            return Optional.of(refusal.failure());
        }
        List<AppendResult> results = ((AppendTicket.Accepted) ticket).results();
        endOffset = ((AppendResult.Appended) results.get(results.size() - 1)).endOffset();
        return Optional.empty();
    }

    private void accept(List<Task> tasks, Decision decision, Moment now) {
        expiry.accepted(tasks.get(0).event(), decision, now);
        review.decided(state.table(), decision);
        markOnceCommitted(PendingMarkers.addedBy(decision, state.table().writers()));
        environment.memory().replace(state, decision.next());
        if (decision.next().cleanUpMs() != state.cleanUpMs()) {
            warnIfGroupsWait(decision.next());
        }
        state = decision.next();
        markerWaits.tick(state.table().writers(), now.ms());
        count(decision);
        decision.messages().forEach(message -> outbox.add(endOffset, () -> send(message)));
        holdUntilSent(tasks, decision);
        for (int i = 0; i < tasks.size(); i++) {
            Reply reply = decision.replies().get(i);
            tasks.get(i)
                    .caller()
                    .ifPresent(
                            caller ->
                                    outbox.add(
                                            endOffset,
                                            now.ms(),
                                            () -> caller.accept(reply),
                                            why -> caller.accept(new Reply.Refused(why))));
        }
        deciding = List.of();
        decision.queries().forEach(this::findStarts);
        sendCommitted();
    }

    private void markOnceCommitted(List<WriterShare> shares) {
        if (!shares.isEmpty()) {
            outbox.add(endOffset, () -> markers.send(shares));
        }
    }

    /** Counts the requests of members and the messages to them until the outbox has sent these. */
    private void holdUntilSent(List<Task> tasks, Decision decision) {
        for (Task task : tasks) {
            task.lease().ifPresent(lease -> outbox.add(endOffset, lease));
            if (task.event() instanceof Event.Heard heard) {
                answered.remove(heard.stream());
            }
        }
        if (!decision.messages().isEmpty()) {
            long bytes = decision.messages().stream().mapToLong(RequestSizes::of).sum();
            outbox.add(endOffset, environment.memory().hold(leader.partition().partition(), bytes));
        }
    }

    private static void warnIfGroupsWait(CoordinatorState state) {
        List<String> groups =
                state.rosters().keySet().stream().filter(state::waitsForRoom).toList();
        if (!groups.isEmpty()) {
            LOG.warn(
                    "{} consumer groups, such as {}, do not read their new partitions, because there"
                            + " is no room for the positions. Delete unused groups, or raise {}",
                    groups.size(),
                    groups.get(0),
                    GroupLimits.SETTING);
        }
    }

    private void count(Decision decision) {
        long commits =
                decision.replies().stream()
                        .filter(reply -> reply instanceof Reply.Committed)
                        .flatMap(reply -> ((Reply.Committed) reply).results().stream())
                        .filter(Optional::isEmpty)
                        .count();
        environment.counts().commits().add(commits);
        long rebalances =
                decision.messages().stream()
                        .filter(GroupCoordinator::movesPartitions)
                        .flatMap(
                                message ->
                                        Optional.ofNullable(state.seats().get(message.stream()))
                                                .stream())
                        .map(CoordinatorState.Seat::groupId)
                        .distinct()
                        .count();
        environment.counts().rebalances().add(rebalances);
    }

    private static boolean movesPartitions(Message message) {
        return message instanceof Message.Changed changed
                && !(changed.revoked().isEmpty() && changed.assigned().isEmpty());
    }

    /**
     * Discards a decision. Callers get the failure. The other events stay in the queue, in their
     * order, until the next tick.
     */
    private void refuse(List<Task> tasks, LogFailure why) {
        LOG.debug("the log {} refuses records: {}", leader.partition(), why.summary());
        refused = true;
        deciding = List.of();

        List<Task> kept = new ArrayList<>(tasks);
        for (int i = kept.size() - 1; i >= 0; i--) {
            Task task = kept.get(i);
            if (task.caller().isPresent() || ended.isPresent()) {
                task.refuse(why);
            } else {
                waiting.addFirst(task);
            }
        }
    }

    private void findStarts(StartQuery query) {
        Lease lease = environment.memory().reserve(query);
        var unused =
                environment
                        .starts()
                        .find(query)
                        .thenAccept(
                                found ->
                                        environment.run(
                                                () -> {
                                                    lease.end();
                                                    add(new Event.StartsFound(query, found));
                                                }));
    }

    // Messages

    private void onProgressSoon() {
        if (progressQueued.compareAndSet(false, true)) {
            environment.run(
                    () -> {
                        progressQueued.set(false);
                        onProgress();
                    });
        }
    }

    private void onProgress() {
        if (ended.isEmpty() && leader.ended().isPresent()) {
            end(leader.ended().get());
        } else {
            sendCommitted();
        }
    }

    private void sendCommitted() {
        leader.highWatermark().ifPresent(outbox::committed);
    }

    private void send(Message message) {
        if (message instanceof Message.Changed changed) {
            Optional.ofNullable(streams.get(changed.stream()))
                    .ifPresent(
                            stream ->
                                    stream.send(
                                            GroupTranslator.toProto(
                                                    changed, environment.timeouts().sessionMs())));
        } else if (message instanceof Message.End end) {
            Status why =
                    end.why().map(StatusTranslator::toStatus).orElseGet(Status::getDefaultInstance);
            Optional.ofNullable(streams.remove(end.stream())).ifPresent(stream -> stream.end(why));
        }
    }

    /** Returns the present state. Called on the coordinators' thread. */
    CoordinatorState state() {
        return state;
    }

    // The end

    /** Returns whether this coordinator has ended. Called on the coordinators' thread. */
    boolean hasEnded() {
        return ended.isPresent();
    }

    /**
     * Ends the streams of all members, who then look for a coordinator that is in contact with the
     * controllers. Called on the coordinators' thread.
     */
    void sendAway(LogFailure why) {
        for (Map.Entry<Long, MemberStream> stream : List.copyOf(streams.entrySet())) {
            streams.remove(stream.getKey());
            stream.getValue().end(StatusTranslator.toStatus(why));
            add(new Event.Ended(stream.getKey(), true));
        }
    }

    /** Ends all streams and fails all calls. Called on the coordinators' thread. */
    void end(LogFailure why) {
        if (ended.isPresent()) {
            return;
        }
        ended = Optional.of(why);
        environment.memory().remove(state);
        progress.close();
        outbox.end(why);
        markerWaits.end(why);
        deciding.forEach(task -> task.refuse(why));
        while (!waiting.isEmpty()) {
            waiting.remove().refuse(why);
        }
        streams.values().forEach(stream -> stream.end(StatusTranslator.toStatus(why)));
        streams.clear();
    }
}
