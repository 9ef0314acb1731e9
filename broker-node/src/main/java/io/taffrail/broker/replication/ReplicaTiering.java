// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.tier.ReplicaTier;
import io.taffrail.broker.state.directory.TierMarkFile;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RestartPoint;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierMark;
import io.taffrail.model.tier.TopicTier;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects each replica of a tiered topic to its tier, the records in the object store, as the
 * metadata says, and notes that tier in the log's directory. It also restarts a log that does not
 * continue the records in the object store (S8). The metadata thread decides, and the methods that
 * block are its {@link MetadataDiskTasks}.
 */
final class ReplicaTiering {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaTiering.class);

    private final ReplicaEnvironment environment;
    private final ReplicaLogs logs;

    /** Mark that a log was last given, for the replicas that are or were tiered. */
    private final Map<LocalReplica, Marked> marks = new HashMap<>();

    private record Marked(PartitionLog log, TierId tierId) {}

    ReplicaTiering(ReplicaEnvironment environment, ReplicaLogs logs) {
        this.environment = environment;
        this.logs = logs;
    }

    /** Gives a replica its tier and that tier's state, or takes it away. */
    void follow(LocalReplica replica, MetadataImage image) {
        Optional<TierId> wanted =
                image.tiers().of(replica.partition().topicId()).map(TopicTier::tierId);
        if (wanted.equals(replica.tier().map(ReplicaTier::tierId))) {
            replica.tier().ifPresent(tier -> tier.follow(image));
            return;
        }
        replica.tier().ifPresent(ReplicaTier::close);
        replica.tier(wanted.map(any -> environment.tiers().open(replica.partition(), image)));
    }

    void forget(LocalReplica replica) {
        replica.tier().ifPresent(ReplicaTier::close);
        marks.remove(replica);
    }

    /**
     * Returns whether the topic was deleted and restored since a replica began, so that only the
     * topic's id is the same (S14).
     */
    static boolean isFromBeforeRestore(LocalReplica replica, MetadataImage image) {
        Optional<TierId> restoredAs =
                image.tiers().of(replica.partition().topicId()).flatMap(TopicTier::restoredAs);
        return restoredAs.isPresent() && !restoredAs.equals(replica.restoredAs());
    }

    /** Returns the step that writes the replica's tier into its directory, if that is due. */
    Optional<MetadataDiskTasks.Step> marking(LocalReplica replica, MetadataImage image) {
        if (replica.log().isEmpty()) {
            return Optional.empty();
        }
        PartitionLog log = replica.log().get();
        Optional<TierMark> mark =
                image.tiers().markOf(replica.partition().topicId(), image.version().index());
        Optional<Marked> wanted = mark.map(found -> new Marked(log, found.tierId()));
        if (wanted.equals(Optional.ofNullable(marks.get(replica)))) {
            return Optional.empty();
        }
        wanted.ifPresentOrElse(marked -> marks.put(replica, marked), () -> marks.remove(replica));
        return Optional.of(() -> mark(log, mark));
    }

    private void mark(PartitionLog log, Optional<TierMark> mark) {
        try {
            if (!TierMarkFile.read(logs.files(), log.directory())
                            .map(TierMark::tierId)
                            .equals(mark.map(TierMark::tierId))
                    || mark.isEmpty()) {
                TierMarkFile.write(logs.files(), log.directory(), mark);
            }
        } catch (IOException e) {
            LOG.warn(
                    "{}: could not note its tier in its directory; trying again at the next start",
                    log.partition(),
                    e);
        }
    }

    /** Deletes the entries of a log that does not continue the store (S8). Blocks. */
    static void restart(PartitionLog log, RestartPoint point) {
        long formerEnd = log.logEndOffset();
        try {
            log.restartAt(point);
            if (formerEnd > 0) {
                LOG.warn(
                        "{}: deleted the log, which ended at offset {}, because it does not continue the records in the object store. It begins again at their end, offset {}",
                        log.partition(),
                        formerEnd,
                        point.offset());
            }
        } catch (IOException e) {
            LOG.error(
                    "{}: could not begin the log again at offset {}; trying again",
                    log.partition(),
                    point.offset(),
                    e);
        }
    }
}
