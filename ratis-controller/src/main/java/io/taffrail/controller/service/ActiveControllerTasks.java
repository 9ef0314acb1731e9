// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.config.TopicDefaults;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and ends the work of the active controller when this node gains or loses that role. It
 * also keeps asking for proof that a majority still follows this node, without which it does not
 * count as active. Runs on the controller's thread, except {@link #active}.
 */
final class ActiveControllerTasks {
    private static final Logger log = LoggerFactory.getLogger(ActiveControllerTasks.class);
    private static final long PROOF_EVERY = Duration.ofMillis(250).toNanos();
    private static final long PROOF_LASTS = Duration.ofSeconds(1).toNanos();

    private final Quorum quorum;
    private final CommandProposer proposer;
    private final BrokerSessionHandler sessions;
    private final ClusterMaintenance upkeep;
    private final TopicDefaults topicDefaults;
    private final Clock clock;
    private volatile int firstFeatureLevel = FeatureLevel.MIN;
    private volatile boolean active;
    private volatile long provenAt;
    private CompletableFuture<?> proof = CompletableFuture.completedFuture(null);
    private long proofAskedAt;

    ActiveControllerTasks(
            Quorum quorum,
            CommandProposer proposer,
            BrokerSessionHandler sessions,
            ClusterMaintenance upkeep,
            TopicDefaults topicDefaults,
            Clock clock) {
        this.quorum = quorum;
        this.proposer = proposer;
        this.sessions = sessions;
        this.upkeep = upkeep;
        this.topicDefaults = topicDefaults;
        this.clock = clock;
    }

    /**
     * Sets the feature level with which a new cluster starts. All controllers that formed it must
     * support this level.
     */
    void setFirstFeatureLevel(int featureLevel) {
        firstFeatureLevel = featureLevel;
    }

    /**
     * Returns whether this node is the active controller. It is not without a recent proof of its
     * majority, because another one may be active by now (P6).
     */
    boolean active() {
        return leads() && isProven();
    }

    private boolean leads() {
        return active && quorum.isLeader();
    }

    /**
     * Starts the duties, because this member leads. Proposes a new cluster's feature level or an
     * old cluster's migration, and the default topic settings. They come first, so that they
     * precede all other commands in the log.
     */
    void begin() {
        log.info("this node is the active controller of cluster {}", quorum.clusterId());
        provenAt = clock.nanoTime();
        proofAskedAt = provenAt;
        proof = CompletableFuture.completedFuture(null);
        sessions.begin();
        upkeep.begin(provenAt);
        int level = proposer.state().image().featureLevel();
        if (proposer.state().isNew() && firstFeatureLevel >= FeatureLevel.SERVED) {
            propose(
                    new MetadataCommand.FinalizeFeatureLevel(firstFeatureLevel, List.of()),
                    "the feature level");
        } else if (level < FeatureLevel.SERVED) {
            log.warn(
                    "migrating the cluster from feature level {} to {}; older versions cannot open its data afterwards",
                    level,
                    FeatureLevel.SERVED);
            propose(new MetadataCommand.Migrate(), "the migration");
        }
        if (!topicDefaults.equals(proposer.state().ledger().defaults())) {
            propose(
                    new MetadataCommand.AdoptTopicDefaults(topicDefaults),
                    "the default topic settings");
        }
        active = true;
    }

    private void propose(MetadataCommand command, String what) {
        var _ =
                proposer.propose(command)
                        .whenComplete((applied, thrown) -> {
                            if (thrown != null) {
                                log.warn(
                                        "{} could not be added to the controllers' log",
                                        what,
                                        thrown);
                            }
                        });
    }

    /** Ends the duties, because this member no longer leads. */
    void end() {
        if (active) {
            log.info("this node is no longer the active controller");
        }
        active = false;
        upkeep.end();
        sessions.endAll();
    }

    void tick() {
        if (!leads()) {
            return;
        }
        askForProof();
        if (isProven()) {
            sessions.tick();
            upkeep.tick(clock.nanoTime());
        } else {
            sessions.endAll(); // P6: frees the brokers for another leader
        }
    }

    /**
     * Asks for a proof that this member still leads. Ratis does not notice missing answers while
     * entries keep coming into the leader's log, and such a leader would continue forever. An
     * answer that takes longer than a proof lasts is worthless, so this method then asks again.
     */
    private void askForProof() {
        long now = clock.nanoTime();
        long pause = proof.isDone() ? PROOF_EVERY : PROOF_LASTS;
        if (quorum.memberCount() > 1 && now - proofAskedAt >= pause) {
            proofAskedAt = now;
            proof = quorum.proveMajority(clock.wallMs()).thenRun(() -> proven(now));
        }
    }

    /** Stores the time of a proof. Ignores a late answer to an earlier question. */
    private synchronized void proven(long at) {
        if (at - provenAt > 0) {
            provenAt = at;
        }
    }

    /** Returns whether there is a recent proof. A single member is its own majority. */
    private boolean isProven() {
        return quorum.memberCount() == 1 || clock.nanoTime() - provenAt < PROOF_LASTS;
    }
}
