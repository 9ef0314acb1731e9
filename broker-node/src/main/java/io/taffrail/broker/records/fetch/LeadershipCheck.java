// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.EpochServiceGrpc;
import io.taffrail.api.internal.v1.ListEpochsRequest;
import io.taffrail.api.internal.v1.ListEpochsResponse;
import io.taffrail.broker.TimeLimit;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Confirms that this broker still leads the partitions of one request, because a leader that was
 * replaced without knowing it would answer with outdated offsets (P30). It asks the other replicas
 * for their leader epochs, and the controller if their answers do not suffice. Any thread may add
 * partitions until {@link #send}, which is called once.
 */
final class LeadershipCheck {
    private static final Duration AT_MOST = Duration.ofSeconds(2);

    /**
     * Time for which only the replicas are asked, so that usual calls cost the controller nothing.
     */
    private static final Duration REPLICAS_FIRST = Duration.ofMillis(250);

    private record Leadership(TopicPartition partition, int epoch) {}

    /** Votes of the other replicas on one leadership. */
    private record Ballot(
            Leadership leadership, AtomicInteger missing, CompletableFuture<Boolean> confirmed) {
        void onEpoch(int epoch) {
            if (epoch > leadership.epoch) {
                confirmed.complete(false);
            } else if (epoch == leadership.epoch && missing.decrementAndGet() == 0) {
                confirmed.complete(true);
            }
        }
    }

    private final FetchEnvironment environment;
    private final Map<Leadership, Ballot> ballots = new LinkedHashMap<>();
    private final Map<Integer, List<Ballot>> byVoter = new TreeMap<>();

    LeadershipCheck(FetchEnvironment environment) {
        this.environment = environment;
    }

    /**
     * Completes with true if the log either is up to date or has {@linkplain ReadableLog#ended
     * ended}. Never fails.
     */
    synchronized CompletableFuture<Boolean> add(ReadableLog log) {
        TopicPartition partition = log.partition();
        return environment
                .cluster()
                .image()
                .partition(partition.topicId(), partition.partition())
                .filter(entry -> entry.replicas().size() > 1)
                .map(entry ->
                        ballots.computeIfAbsent(
                                        new Leadership(partition, log.leaderEpoch()),
                                        leadership -> open(leadership, entry))
                                .confirmed)
                .orElseGet(() -> CompletableFuture.completedFuture(true));
    }

    private Ballot open(Leadership leadership, PartitionEntry entry) {
        // The replicas that have not voted must be too few to commit. One vote is always needed,
        // because an operator may have lowered the min ISR while this broker was away.
        int needed = Math.max(1, entry.replicas().size() - entry.effectiveMinIsr());
        Ballot ballot =
                new Ballot(leadership, new AtomicInteger(needed), new CompletableFuture<>());
        for (ReplicaEntry replica : entry.replicas()) {
            if (replica.brokerId() != environment.brokerId()) {
                byVoter.computeIfAbsent(replica.brokerId(), id -> new ArrayList<>()).add(ballot);
            }
        }
        return ballot;
    }

    /** Asks each broker once, and the controller too if their answers do not suffice. */
    void send() {
        if (ballots.isEmpty()) {
            return;
        }
        CompletableFuture<Void> voted =
                CompletableFuture.allOf(
                        byVoter.keySet().stream()
                                .map(this::ask)
                                .toArray(CompletableFuture<?>[]::new));
        var _ =
                new TimeLimit(environment.timer(), REPLICAS_FIRST)
                        .orElse(voted.copy(), null)
                        .thenCompose(done -> askController())
                        .thenCompose(done -> voted)
                        .whenComplete((done, thrown) -> decideRest(false));
    }

    private CompletableFuture<Void> ask(int voter) {
        Optional<HostPort> address =
                environment.cluster().image().broker(voter).flatMap(BrokerEntry::apiAddress);
        if (address.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        List<Ballot> asked = byVoter.get(voter);
        ListEpochsRequest.Builder request = ListEpochsRequest.newBuilder();
        for (Ballot ballot : asked) {
            TopicPartition partition = ballot.leadership.partition;
            request.addPartitionsBuilder()
                    .setTopicId(TopicIdTranslator.toProto(partition.topicId()))
                    .setPartition(partition.partition());
        }
        return environment
                .forwarding()
                .askBroker(
                        EpochServiceGrpc.getListEpochsMethod(),
                        request.build(),
                        AT_MOST,
                        address.get())
                .thenAccept(answer -> answer.ifPresent(epochs -> count(asked, epochs)));
    }

    private static void count(List<Ballot> asked, ListEpochsResponse answer) {
        for (int i = 0; i < asked.size(); i++) {
            asked.get(i).onEpoch(answer.getLeaderEpochs(i));
        }
    }

    /** Catches up with the metadata, which ends the leaderships that are over. */
    private CompletableFuture<Void> askController() {
        if (ballots.values().stream().allMatch(ballot -> ballot.confirmed.isDone())) {
            return CompletableFuture.completedFuture(null);
        }
        return environment
                .cluster()
                .confirmed(AT_MOST)
                .thenAccept(image -> image.ifPresent(current -> decideRest(true)));
    }

    private void decideRest(boolean confirmed) {
        ballots.values().forEach(ballot -> ballot.confirmed.complete(confirmed));
    }
}
