// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.service;

import com.google.common.collect.Lists;
import io.taffrail.api.internal.v1.OpenShare;
import io.taffrail.api.internal.v1.OpenShares;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.broker.coordinator.WriterAccess;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.replication.api.LeaderTransactionParts;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.transactions.parts.TransactionPartTranslator;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.Clock;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.WriterIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the coordinators for the outcomes of the transactions that are open in the partitions that
 * this broker leads (T8). A leader never decides alone. It appends the marker that the
 * coordinator's answer calls for, so no transaction can hang.
 *
 * <p>{@link #tick} belongs to one thread. Answers arrive on others.
 */
final class OpenTransactionResolver {
    private static final Logger LOG = LoggerFactory.getLogger(OpenTransactionResolver.class);

    /** Time before the first question about a transaction, and between two questions. */
    private static final long INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    private static final Duration MARK_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_QUESTIONS = 1_000; // in one request

    private final Supplier<List<PartitionLeader>> leaders;
    private final WriterAccess coordinators;
    private final Clock clock;
    private final Set<Integer> answering = ConcurrentHashMap.newKeySet(); // coordinators
    private Map<Open, Long> sinceNanos = Map.of();
    private long lookedNanos;

    /** Transaction under one leadership. A late batch opens it again at another offset. */
    private record Open(PartitionLeader leader, TransactionId id, long firstOffset) {
        PartitionId partition() {
            return new PartitionId(leader.partition().topicId(), leader.partition().partition());
        }
    }

    private record Question(Open open, long ageMs) {}

    OpenTransactionResolver(
            Supplier<List<PartitionLeader>> leaders, WriterAccess coordinators, Clock clock) {
        this.leaders = leaders;
        this.coordinators = coordinators;
        this.clock = clock;
        this.lookedNanos = clock.nanoTime();
    }

    /**
     * Asks about the transactions that were already open at the last look. Called several times a
     * second.
     */
    void tick() {
        long nowNanos = clock.nanoTime();
        if (nowNanos - lookedNanos < INTERVAL_NANOS) {
            return;
        }
        lookedNanos = nowNanos;
        Map<Open, Long> before = sinceNanos;
        sinceNanos = new HashMap<>();
        Map<Integer, List<Question>> byCoordinator = new TreeMap<>();
        for (PartitionLeader leader : leaders.get()) {
            for (OpenTransactionPart share : leader.shares().open()) {
                Open open = new Open(leader, share.id(), share.firstOffset());
                long since = before.getOrDefault(open, nowNanos);
                sinceNanos.put(open, since);
                if (since != nowNanos) {
                    byCoordinator
                            .computeIfAbsent(
                                    WriterIds.coordinatorOf(share.writerId()),
                                    none -> new ArrayList<>())
                            .add(
                                    new Question(
                                            open, TimeUnit.NANOSECONDS.toMillis(nowNanos - since)));
                }
            }
        }
        byCoordinator.forEach(this::askUnlessBusy);
    }

    private void askUnlessBusy(int coordinator, List<Question> questions) {
        if (!answering.add(coordinator)) {
            return;
        }
        CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
        for (List<Question> part : Lists.partition(questions, MAX_QUESTIONS)) {
            asked = asked.thenCompose(none -> ask(coordinator, part));
        }
        var _ =
                asked.whenComplete((none, thrown) -> {
                    answering.remove(coordinator);
                    if (thrown != null) {
                        LOG.debug(
                                "coordinator {} did not answer about open transactions",
                                coordinator,
                                thrown);
                    }
                });
    }

    private CompletableFuture<Void> ask(int coordinator, List<Question> questions) {
        Map<PartitionId, PartitionLeader> asking = new HashMap<>();
        OpenShares.Builder shares = OpenShares.newBuilder();
        for (Question question : questions) {
            Open open = question.open;
            asking.put(open.partition(), open.leader);
            shares.addSharesBuilder()
                    .setProducerId(open.id.writerId())
                    .setAgeMs(question.ageMs)
                    .setShare(
                            TransactionPartTranslator.toProto(
                                    new TransactionPart(
                                            open.id.number(),
                                            open.partition(),
                                            ConfirmedShare.NONE)));
        }
        return coordinators
                .ask(
                        coordinator,
                        WriterRequest.newBuilder().setResolve(shares).build(),
                        Optional.empty())
                .thenAccept(answer ->
                        answer.getDecidedList().forEach(decided -> mark(decided, asking)));
    }

    /** Appends a marker. If that fails, the transaction stays open, and the leader asks again. */
    private static void mark(OpenShare decided, Map<PartitionId, PartitionLeader> asking) {
        TransactionPart share = TransactionPartTranslator.toModel(decided.getShare());
        LeaderTransactionParts shares = asking.get(share.partition()).shares();
        TransactionId id = new TransactionId(decided.getProducerId(), share.number());
        if (shares.find(id).isPresent()) {
            var _ = shares.mark(id, share.records(), MARK_TIMEOUT);
        }
    }
}
