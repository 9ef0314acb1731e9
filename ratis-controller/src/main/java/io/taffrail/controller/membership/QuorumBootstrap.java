// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.membership.QuorumBootstrapStep.Await;
import io.taffrail.controller.membership.QuorumBootstrapStep.Join;
import io.taffrail.controller.membership.QuorumBootstrapStep.Start;
import io.taffrail.controller.membership.QuorumBootstrapStep.Stop;
import io.taffrail.controller.membership.QuorumBootstrapStep.Write;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.Clock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a controller that has no quorum yet into one, by forming a new quorum or by waiting to
 * join an existing one. It asks the other configured controllers repeatedly, and takes the steps
 * that {@link QuorumBootstrapRule} decides. Runs on the single thread of its executor, which may
 * block.
 */
public final class QuorumBootstrap implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumBootstrap.class);
    private static final Duration PATIENCE = Duration.ofSeconds(1);
    private static final Duration ASK_EVERY = Duration.ofMillis(200);
    private static final Duration SAY_EVERY = Duration.ofSeconds(5);

    /** Receiver of the result. Only one of its methods is called, once. */
    public interface Outcome {
        /**
         * Called when Raft may start with this formation.
         *
         * @param known controllers that answered, with their present addresses
         */
        void ready(QuorumFormation formation, List<QuorumVoter> known);

        /** Called when an operator has to decide what to do. */
        void refused(String why);
    }

    private final RaftPeerName self;
    private final OwnIntroduction own;
    private final QuorumBootstrapRule rule;
    private final QuorumFormationStore store;
    private final Clock clock;
    private final ScheduledExecutorService executor;
    private final Outcome outcome;
    private final Map<Integer, IntroductionClient> others = new TreeMap<>();
    private volatile List<String> missing =
            List.of("waiting for answers from the other controllers");
    private QuorumFormation written;
    private OptionalLong saidAt = OptionalLong.empty();

    public QuorumBootstrap(
            ControllerSettings settings,
            OwnIntroduction own,
            PeerConnections connections,
            QuorumFormationStore store,
            Clock clock,
            ScheduledExecutorService executor,
            Outcome outcome) {
        this.self = own.get().name();
        this.own = own;
        this.store = store;
        this.clock = clock;
        this.executor = executor;
        this.outcome = outcome;
        SortedMap<Integer, ControllerPeer> listed = new TreeMap<>();
        settings.peers().forEach(peer -> listed.put(peer.nodeId(), peer));
        this.rule = new QuorumBootstrapRule(settings.clusterId(), listed);
        for (ControllerPeer peer : settings.peers()) {
            if (peer.nodeId() != settings.nodeId()) {
                others.put(peer.nodeId(), new IntroductionClient(connections, peer.apiAddress()));
            }
        }
    }

    /**
     * Continues with a stored formation. Asks the other controllers once for their addresses, and
     * does not wait for those that do not answer.
     */
    public void resume(QuorumFormation found) {
        execute(() -> {
            written = found;
            ask();
        });
    }

    /** Starts to ask the other controllers. */
    public void start() {
        execute(this::ask);
    }

    /** Returns the conditions that are not met yet. */
    public List<String> missing() {
        return missing;
    }

    private void ask() {
        Map<Integer, ControllerIntroduction> heard = new TreeMap<>();
        CompletableFuture<?>[] answers =
                others.entrySet().stream()
                        .map(other ->
                                other.getValue()
                                        .ask(PATIENCE)
                                        .thenAccept(said -> {
                                            synchronized (heard) {
                                                heard.put(other.getKey(), said);
                                            }
                                        })
                                        .exceptionally(unreachable -> null))
                        .toArray(CompletableFuture<?>[]::new);
        var _ =
                CompletableFuture.allOf(answers)
                        .whenComplete((all, never) -> execute(() -> go(heard)));
    }

    private void go(Map<Integer, ControllerIntroduction> heard) {
        QuorumBootstrapStep step;
        List<QuorumVoter> known;
        synchronized (heard) {
            step = rule.next(own.get(), heard);
            known = heard.values().stream().map(ControllerIntroduction::self).toList();
        }
        if (step instanceof Await await) {
            missing = await.missing();
            sayWhatIsMissing();
            askLater();
        } else if (step instanceof Write write) {
            write(write.formation());
            own.wrote(write.formation().group());
            LOG.info("forming the {}", write.formation().group());
            execute(this::ask);
        } else if (step instanceof Start) {
            finish(written, known);
        } else if (step instanceof Join join) {
            QuorumFormation waiting = QuorumFormation.toJoin(join.clusterId(), self);
            write(waiting);
            own.wrote(waiting.group());
            finish(waiting, known);
        } else if (step instanceof Stop stop) {
            close();
            outcome.refused(stop.why());
        }
    }

    private void write(QuorumFormation formation) {
        try {
            store.store(formation);
            written = formation;
        } catch (IOException e) {
            close();
            outcome.refused("cannot store the formation of the cluster: " + e);
        }
    }

    private void finish(QuorumFormation formation, List<QuorumVoter> known) {
        close();
        missing = List.of();
        outcome.ready(formation, known);
    }

    private void sayWhatIsMissing() {
        long now = clock.nanoTime();
        if (saidAt.isEmpty() || now - saidAt.getAsLong() >= SAY_EVERY.toNanos()) {
            saidAt = OptionalLong.of(now);
            LOG.info(
                    "controller {} is waiting to form a cluster: {}",
                    self,
                    String.join("; ", missing));
        }
    }

    private void askLater() {
        try {
            var _ = executor.schedule(this::ask, ASK_EVERY.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("closed while it waited for other controllers");
        }
    }

    private void execute(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("closed while it waited for other controllers");
        }
    }

    /** Stops asking and closes the connections. */
    @Override
    public void close() {
        others.values().forEach(IntroductionClient::close);
    }
}
