// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.model.tier.TierState;
import io.taffrail.tier.write.ManifestUpdate;
import java.time.Duration;
import java.util.Optional;

/**
 * Holds the log start, local start and manifest that the leader of a tiered partition wants the
 * controllers to commit. It sends them again and again, until the metadata feed shows them (S3).
 * Belongs to the timer's thread.
 */
final class TierStateProposal {
    private static final long REPEAT_NANOS = Duration.ofSeconds(1).toNanos();

    private final TopicPartition partition;
    private final int leaderEpoch;
    private final TierCommitSender sender;
    private final Clock clock;
    private long logStartOffset;
    private long localStartOffset;
    private Optional<ManifestUpdate.Written> manifest = Optional.empty();
    private Optional<ObjectName> previous = Optional.empty();
    private TierCommit sent; // null until the first
    private long sentNanos;

    TierStateProposal(
            TopicPartition partition, int leaderEpoch, TierCommitSender sender, Clock clock) {
        this.partition = partition;
        this.leaderEpoch = leaderEpoch;
        this.sender = sender;
        this.clock = clock;
    }

    void raiseLogStart(long offset) {
        logStartOffset = Math.max(logStartOffset, offset);
    }

    void raiseLocalStart(long offset) {
        localStartOffset = Math.max(localStartOffset, offset);
    }

    /** Asks for a manifest in the place of {@code replaced}. No other may wait for its commit. */
    void replace(Optional<ObjectName> replaced, ManifestUpdate.Written written) {
        previous = replaced;
        manifest = Optional.of(written);
        raiseLogStart(written.manifest().getLogStartOffset());
    }

    boolean hasManifest() {
        return manifest.isPresent();
    }

    /** Forgets a manifest that the state has settled. Returns it if it was committed. */
    Optional<ManifestUpdate.Written> settle(TierState state) {
        if (state.manifest().equals(previous)) {
            return Optional.empty();
        }
        Optional<ManifestUpdate.Written> committed =
                manifest.filter(written -> state.uploaded().equals(Optional.of(written.pointer())));
        manifest = Optional.empty();
        return committed;
    }

    /** Sends a commit unless the state has all that is wanted. Returns whether it has. */
    boolean sendUnlessIn(TierMetadata facts) {
        TierCommit commit =
                new TierCommit(
                        partition.topicId(),
                        partition.partition(),
                        facts.tier().tierId(),
                        leaderEpoch,
                        logStartOffset,
                        localStartOffset,
                        previous.filter(any -> manifest.isPresent()),
                        manifest.map(ManifestUpdate.Written::pointer));
        if (commit.applyTo(facts.state()).equals(facts.state())) {
            return true;
        }
        if (!commit.equals(sent) || clock.nanoTime() - sentNanos >= REPEAT_NANOS) {
            sent = commit;
            sentNanos = clock.nanoTime();
            sender.add(partition, commit);
        }
        return false;
    }
}
