// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.api.ReplicaSubscription;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.replication.decide.IsrProposal;
import io.taffrail.broker.replication.decide.ProposalAnswer;
import io.taffrail.logstore.LogSlice;
import io.taffrail.model.Acks;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * History of one partition. It has brokers with replicas, and a controller whose decisions the test
 * makes. The test delivers each message itself, and so can delay, repeat or lose it. Every step
 * checks the invariants ({@link ScriptInvariants}).
 */
final class ReplicationScript {
    static final TopicId TOPIC = new TopicId(7, 8);
    static final Duration LAG = Duration.ofSeconds(5);
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_OPENS = 20;

    /** Run of entries in flight. */
    record Push(ReplicationTarget.Run run, ByteBuffer entries) {}

    /** Subscription of one follower, and what was read for it. */
    private static final class Following {
        private ReplicaSubscription subscription;
        private long number;
        private int leaderEpoch;
        private long cursor;
    }

    private final SimulatedClock clock = new SimulatedClock();
    private final Map<Integer, ScriptBroker> brokers = new TreeMap<>();
    private final Map<Integer, Following> followings = new TreeMap<>();
    private final Set<Integer> deaf = new TreeSet<>();
    private final ScriptInvariants invariants = new ScriptInvariants(this);
    private final ScriptController controller;

    /** Creates brokers with the ids from 1 on, each with a replica, and no leader yet. */
    ReplicationScript(int count, Map<String, String> configs) throws IOException {
        for (int id = 1; id <= count; id++) {
            brokers.put(id, new ScriptBroker(id, clock));
        }
        List<Integer> ids = List.copyOf(brokers.keySet());
        controller = new ScriptController(ids, configs, id -> broker(id).directoryId());
        for (int id : ids) {
            start(id);
        }
    }

    ReplicationScript(int count) throws IOException {
        this(count, Map.of());
    }

    ScriptBroker broker(int id) {
        return brokers.get(id);
    }

    List<ScriptBroker> brokers() {
        return List.copyOf(brokers.values());
    }

    SimulatedClock clock() {
        return clock;
    }

    ScriptInvariants invariants() {
        return invariants;
    }

    // Controller

    /** Returns the recorded state of the partition. */
    PartitionEntry entry() {
        return controller.entry();
    }

    /** Stops the metadata feed of these brokers, until {@link #hears}. */
    void deaf(Integer... ids) {
        deaf.addAll(List.of(ids));
    }

    void hears(int id) throws IOException {
        deaf.remove(id);
        broker(id).hears(controller.image());
    }

    private void tell(List<MetadataChange> changes) throws IOException {
        for (ScriptBroker broker : brokers.values()) {
            if (broker.isRunning() && !deaf.contains(broker.id())) {
                broker.hears(controller.image(), changes);
            }
        }
        invariants.check();
    }

    /** Elects a leader in a new epoch, even if it led before. The first epoch is 5. */
    void elect(int leader, Integer... isr) throws IOException {
        tell(controller.elect(leader, List.of(isr)));
    }

    /** Begins an epoch without a leader. */
    void loseLeader() throws IOException {
        tell(controller.loseLeader());
    }

    /** Elects a leader that may lack committed records. It is alone in the ISR of a new epoch. */
    void electUncleanly(int leader) throws IOException {
        tell(controller.electUncleanly(leader));
    }

    /** Gives the damaged leader an epoch in which it removes its damage. */
    void acceptLoss() throws IOException {
        tell(controller.acceptLoss());
    }

    /** Records that the last replica has lost its records from {@code endOffset} on. */
    void recordsShortLog(long endOffset) throws IOException {
        tell(controller.shortLog(endOffset));
    }

    void minIsr(int minIsr) throws IOException {
        tell(controller.minIsr(minIsr));
    }

    void isr(Integer... members) throws IOException {
        tell(controller.isr(List.of(members)));
    }

    void elr(Integer... members) throws IOException {
        tell(controller.elr(List.of(members)));
    }

    /** Records the fault of a replica, or that it has none. */
    void records(int id, ReplicaFault fault) throws IOException {
        tell(controller.fault(id, fault));
    }

    /** Records the disk of a living broker as failed. */
    void recordsFailedDisk(int id) throws IOException {
        tell(controller.offline(id));
    }

    /** Sets the replicas, in this order. */
    void assign(Integer... ids) throws IOException {
        tell(controller.assign(List.of(ids)));
    }

    /** Begins a move that adds a replica. */
    void add(int id) throws IOException {
        tell(controller.add(id));
    }

    /** Accepts the leader's newest proposal. */
    void grant() throws IOException {
        PartitionEntry before = entry();
        ScriptBroker leading = broker(before.leader().orElseThrow());
        IsrProposal proposal = leading.proposal().orElseThrow();
        leading.answer(new ProposalAnswer.Made(before.partitionEpoch() + 1));
        isr(proposal.isr().stream().map(IsrProposal.Member::brokerId).toArray(Integer[]::new));
    }

    int leaderEpoch() {
        return entry().leaderEpoch();
    }

    // Starts and stops of brokers

    /** Starts and registers a new process, which then receives the metadata. */
    void start(int id) throws IOException {
        long brokerEpoch = controller.nextBrokerEpoch();
        tell(controller.register(id));
        broker(id).start(brokerEpoch);
        hears(id);
        invariants.check();
    }

    void powerCut(int id) {
        broker(id).powerCut(PowerCut.DROP_ALL_UNSYNCED);
    }

    /** Lets time pass. Every busy leader checks every 100 ms for late followers and requests. */
    void pass(Duration time) {
        for (long ms = 0; ms < time.toMillis(); ms += 100) {
            clock.advance(Duration.ofMillis(100));
            for (ScriptBroker broker : brokers.values()) {
                if (broker.leads()) {
                    broker.tickBusyLeaders();
                }
            }
        }
    }

    // Producers

    /**
     * Returns a batch with one record for each value: "key=value" has a key, and "key=" is a
     * tombstone.
     */
    static RecordBatchBuilder records(String... values) {
        RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
        for (String text : values) {
            int split = text.indexOf('=');
            String value = text.substring(split + 1);
            builder.append(
                    1000,
                    split < 0 ? null : text.substring(0, split).getBytes(UTF_8),
                    split >= 0 && value.isEmpty() ? null : value.getBytes(UTF_8),
                    List.of());
        }
        return builder;
    }

    /** Appends with acks=all. Returns the acknowledgement, which may still be pending. */
    @CanIgnoreReturnValue
    CompletableFuture<Optional<LogFailure>> append(int id, String... values) throws IOException {
        CompletableFuture<Optional<LogFailure>> answer =
                answer(append(id, Acks.ALL, records(values).build()));
        invariants.sent(answer, List.of(values));
        return answer;
    }

    AppendTicket append(int id, Acks acks, ProducedBatch batch) throws IOException {
        AppendTicket ticket =
                broker(id)
                        .leader()
                        .submit(List.of(batch), OptionalLong.empty(), acks, TIMEOUT, () -> true)
                        .join();
        invariants.check();
        return ticket;
    }

    static CompletableFuture<Optional<LogFailure>> answer(AppendTicket ticket) {
        return ticket instanceof AppendTicket.Accepted accepted
                ? accepted.acknowledged()
                : CompletableFuture.completedFuture(
                        Optional.of(((AppendTicket.Refused) ticket).failure()));
    }

    /**
     * Returns the result of a future that must be complete. Waiting would take forever, because
     * there is only one thread.
     */
    static <T> T now(CompletableFuture<T> future) {
        assertThat(future).isCompleted();
        return future.join();
    }

    // Replication stream

    /** Sends one open request, and does what the leader answers. */
    FollowerOpenOutcome open(int id) throws IOException {
        FollowerOpenRequest open = broker(id).open();
        FollowerOpenOutcome outcome =
                broker(broker(id).target().leaderId()).leader().replication().open(open);
        ReplicationTarget target = broker(id).target();
        if (outcome instanceof FollowerOpenOutcome.Accepted accepted) {
            target.accepted(open.subscription());
            Following following = new Following();
            following.subscription = accepted.subscription();
            following.number = open.subscription();
            following.leaderEpoch = open.leaderEpoch();
            following.cursor = open.logEndOffset();
            followings.put(id, following);
        } else if (outcome instanceof FollowerOpenOutcome.Diverged diverged) {
            target.diverged(open.subscription(), diverged.leaderEpoch(), diverged.endOffset());
        } else if (outcome instanceof FollowerOpenOutcome.Restart restart) {
            target.restart(open.subscription(), restart.from());
        }
        invariants.check();
        return outcome;
    }

    /** Opens until the leader accepts. Returns the earlier answers. */
    List<FollowerOpenOutcome> follow(int id) throws IOException {
        List<FollowerOpenOutcome> before = new ArrayList<>();
        while (true) {
            FollowerOpenOutcome outcome = open(id);
            if (outcome instanceof FollowerOpenOutcome.Accepted) {
                return before;
            }
            before.add(outcome);
            assertThat(before)
                    .as("open requests until the leader accepts")
                    .hasSizeLessThan(MAX_OPENS);
        }
    }

    ReplicaSubscription subscription(int id) {
        return followings.get(id).subscription;
    }

    /**
     * Reads the next run for a follower from the leader, or returns empty if there is none. The run
     * is then in flight.
     */
    Optional<Push> read(int id) throws IOException {
        Following following = followings.get(id);
        long from = following.cursor;
        if (from >= following.subscription.logEndOffset()) {
            return Optional.empty();
        }
        OptionalInt epochBefore = following.subscription.epochBefore(from);
        if (!(following.subscription.read(from, 1) instanceof LogSlice slice)) {
            followings.remove(id); // a leader ends the subscription at its own damage
            return Optional.empty();
        }
        try (slice) {
            following.cursor = slice.nextOffset();
            return Optional.of(
                    new Push(
                            new ReplicationTarget.Run(
                                    following.number,
                                    following.leaderEpoch,
                                    from,
                                    slice.nextOffset(),
                                    epochBefore),
                            slice.copy()));
        }
    }

    ReplicationTarget.Next deliver(int id, Push push) throws IOException {
        ReplicationTarget.Next next = broker(id).target().append(push.run(), push.entries());
        invariants.check();
        return next;
    }

    /** Delivers everything that the leader has. Nothing is acknowledged. */
    void push(int id) throws IOException {
        for (Optional<Push> push = read(id); push.isPresent(); push = read(id)) {
            assertThat(deliver(id, push.get())).isEqualTo(ReplicationTarget.Next.FOLLOW);
        }
    }

    /** Opens and delivers, again and again, until the follower's log no longer grows. */
    void copyAroundDamage(int id) throws IOException {
        long before;
        do {
            before = broker(id).log().logEndOffset();
            follow(id);
            Optional<Push> push = read(id);
            while (push.isPresent() && deliver(id, push.get()) == ReplicationTarget.Next.FOLLOW) {
                push = read(id);
            }
        } while (broker(id).log().logEndOffset() != before);
    }

    /** Acknowledges what the follower has stored. */
    void acknowledge(int id) throws IOException {
        acknowledge(id, broker(id).target().acknowledgedState());
    }

    /** Acknowledges what the follower had stored at an earlier moment. */
    void acknowledge(int id, ReplicationTarget.AcknowledgedState acknowledged) throws IOException {
        subscription(id)
                .acknowledged(
                        acknowledged.offset(),
                        acknowledged.logStartOffset(),
                        acknowledged.compactedOffset());
        invariants.check();
    }

    /** Delivers the leader's marks: high watermark, log start and tombstone horizon. */
    void marks(int id) throws IOException {
        Following following = followings.get(id);
        broker(id).target().marks(following.number, following.subscription.marks());
        invariants.check();
    }

    /** Exchanges messages until these followers have everything that their leader has. */
    void replicate(Integer... ids) throws IOException {
        for (int id : ids) {
            if (!followings.containsKey(id) || isOver(id)) {
                follow(id);
            }
            push(id);
            acknowledge(id);
        }
        for (int id : ids) {
            marks(id);
            acknowledge(id);
        }
    }

    private boolean isOver(int id) {
        Following following = followings.get(id);
        return following.subscription.ended().isPresent()
                || broker(id).target().acknowledgedState().subscription() != following.number;
    }
}
