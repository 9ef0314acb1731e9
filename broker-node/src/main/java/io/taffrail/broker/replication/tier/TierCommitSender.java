// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerTiers;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.api.internal.v1.TierCommits;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.tier.TierCommit;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the commits of this broker's tiered partitions to the active controller, many in one
 * command. It ignores the answers, because only the metadata feed settles a commit (S3). Belongs to
 * the timer's thread.
 */
final class TierCommitSender {
    private static final Logger LOG = LoggerFactory.getLogger(TierCommitSender.class);
    private static final int MAX_COMMITS = 1_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Time between two commands of a broker, which limits the load on the controllers' log. */
    private static final long PAUSE_NANOS = Duration.ofMillis(250).toNanos();

    private final TierEnvironment environment;
    private final Map<TopicPartition, TierCommit> waiting = new LinkedHashMap<>();
    private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);
    private long nextNanos;

    TierCommitSender(TierEnvironment environment) {
        this.environment = environment;
        this.nextNanos = environment.clock().nanoTime();
    }

    /** Queues a commit in the place of an earlier one of its partition. */
    void add(TopicPartition partition, TierCommit commit) {
        waiting.put(partition, commit);
    }

    void sendIfDue() {
        long now = environment.clock().nanoTime();
        if (waiting.isEmpty() || !inFlight.isDone() || now - nextNanos < 0) {
            return;
        }
        TierCommits.Builder commits = TierCommits.newBuilder();
        for (Iterator<TierCommit> each = waiting.values().iterator();
                each.hasNext() && commits.getChangesCount() < MAX_COMMITS;
                each.remove()) {
            commits.addChanges(TierTranslator.toProto(each.next()));
        }
        nextNanos = now + PAUSE_NANOS;
        inFlight = send(TierCommand.newBuilder().setCommits(commits).build());
    }

    /** Sends a command once. The future never fails. */
    CompletableFuture<?> send(TierCommand command) {
        return environment
                .controller()
                .administer(
                        AdministerRequest.newBuilder()
                                .setTier(AdministerTiers.newBuilder().setCommand(command))
                                .build(),
                        TIMEOUT)
                .exceptionally(thrown -> {
                    LOG.debug("a command about tiers got no answer, and will be repeated", thrown);
                    return null;
                });
    }
}
