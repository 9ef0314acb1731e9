// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Tells a listener when the leader to which this broker forwards its requests has lost the
 * partition. A leader that is alive reports the end itself, after its last responses, and gets some
 * time for that. A leader that crashed or hangs reports nothing, and its connection may stay open
 * for long, so the metadata decides. Thread-safe.
 */
final class LeadershipWatch {
    /** Time that a leader which is alive gets to report the end itself. */
    private static final Duration GRACE = Duration.ofMillis(500);

    /** Delay before the metadata is checked, so that several images in a row need one check. */
    private static final Duration CHECK_DELAY = Duration.ofMillis(5);

    private final ClusterView cluster;
    private final ScheduledExecutorService timer;
    private final Clock clock;
    private final Set<Watched> all = new LinkedHashSet<>();
    private boolean checkScheduled;

    /** Subscription, compared by identity. Guarded by the lock of the watch. */
    private static final class Watched {
        private final Elsewhere leader;
        private final Consumer<LogFailure> listener;
        private OptionalLong deadlineNanos = OptionalLong.empty();

        private Watched(Elsewhere leader, Consumer<LogFailure> listener) {
            this.leader = leader;
            this.listener = listener;
        }
    }

    private record Ended(Consumer<LogFailure> listener, LogFailure why) {
        void notifyListener() {
            listener.accept(why);
        }
    }

    LeadershipWatch(ClusterView cluster, ScheduledExecutorService timer, Clock clock) {
        this.cluster = cluster;
        this.timer = timer;
        this.clock = clock;
        cluster.subscribe(image -> checkSoon()); // for the lifetime of the broker
    }

    /**
     * Calls {@code listener} once when the leadership is over, with the failure for the client. The
     * listener runs on the timer's thread and must not block.
     */
    ListenerRegistration whenOver(Elsewhere leader, Consumer<LogFailure> listener) {
        Watched watched = new Watched(leader, listener);
        synchronized (this) {
            all.add(watched);
        }
        if (successor(leader, cluster.image()).isPresent()) {
            checkSoon(); // the leadership ended after the lookup
        }
        return () -> {
            synchronized (this) {
                all.remove(watched);
            }
        };
    }

    private synchronized void checkSoon() {
        if (!checkScheduled && !all.isEmpty()) {
            checkScheduled = true;
            checkAfter(CHECK_DELAY);
        }
    }

    @SuppressWarnings(
            "FutureReturnValueIgnored") // if the timer drops the check, the broker is stopping
    private void checkAfter(Duration delay) {
        timer.schedule(this::check, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void check() {
        takeEnded().forEach(Ended::notifyListener);
    }

    private synchronized List<Ended> takeEnded() {
        checkScheduled = false;
        MetadataImage image = cluster.image();
        long now = clock.nanoTime();
        List<Ended> ended = new ArrayList<>();
        boolean graceBegins = false;
        for (Watched watched : new ArrayList<>(all)) {
            Optional<LogFailure> successor = successor(watched.leader, image);
            if (successor.isEmpty()) {
                continue;
            }
            if (watched.deadlineNanos.isEmpty()) {
                watched.deadlineNanos = OptionalLong.of(now + GRACE.toNanos());
                graceBegins = true;
            }
            if (now - watched.deadlineNanos.getAsLong() >= 0 || !isAlive(watched.leader, image)) {
                all.remove(watched);
                ended.add(new Ended(watched.listener, successor.get()));
            }
        }
        if (graceBegins) {
            checkAfter(GRACE);
        }
        return ended;
    }

    private static boolean isAlive(Elsewhere leader, MetadataImage image) {
        return image.broker(leader.leaderId()).filter(broker -> !broker.fenced()).isPresent();
    }

    /**
     * Returns the failure for a leadership that is over, or empty if it continues according to the
     * metadata.
     */
    private static Optional<LogFailure> successor(Elsewhere leader, MetadataImage image) {
        Optional<PartitionEntry> partition =
                image.partition(leader.partition().topicId(), leader.partition().partition());
        if (partition.isEmpty()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.UNKNOWN_TOPIC,
                            "topic '%s' was deleted".formatted(leader.partition().topic())));
        }
        if (partition.get().leaderEpoch() <= leader.leaderEpoch()) {
            return Optional.empty();
        }
        return Optional.of(next(leader, partition.get(), image));
    }

    private static LogFailure next(
            Elsewhere leader, PartitionEntry partition, MetadataImage image) {
        Optional<HostPort> address =
                partition.leader().isPresent()
                        ? image.broker(partition.leader().getAsInt())
                                .flatMap(BrokerEntry::apiAddress)
                        : Optional.empty();
        if (address.isEmpty()) {
            return LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            leader.partition() + " has no leader at present")
                    .with("leader_epoch", partition.leaderEpoch());
        }
        return new Elsewhere(
                        leader.partition(),
                        partition.leader().getAsInt(),
                        address.get(),
                        partition.leaderEpoch())
                .notLeader();
    }
}
