// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.replication.tier.TieredPartitionDecisions;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.TierRequest;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.network.SimNetwork;
import io.taffrail.simulation.raft.Decisions;
import io.taffrail.tier.store.ObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Bugs of tiered storage that a cluster can be built with. The invariants do not know which one is
 * planted.
 */
enum TierBug {
    NONE,
    /** S1: uploads do not stop at the stable offset. */
    UPLOAD_ABOVE_THE_STABLE_OFFSET,
    /** S1: an object lacks the aborted ranges whose markers are in a later segment. */
    RANGES_OF_THE_SNAPSHOT,
    /** S2: a manifest is stored before its data. */
    MANIFEST_BEFORE_DATA,
    /** S2: objects with the same counter replace each other. */
    NAMES_WITHOUT_THE_EPOCH,
    /** S3: the controllers accept commits of former leaders. */
    COMMIT_OF_ANY_EPOCH,
    /** S3: the controllers accept a manifest that does not build on the committed one. */
    COMMIT_AFTER_ANY_MANIFEST,
    /** S4: a leader deletes its records as soon as it has stored their manifest. */
    DELETION_BEFORE_THE_COMMIT,
    /** S5: retention counts uploaded records again if the leader still has them. */
    BYTES_COUNTED_TWICE,
    /** S6: a sweep also deletes the objects above its manifest. */
    SWEEP_ABOVE_THE_MANIFEST,
    /** S7: a retired tier is not listed again once it was empty. */
    TIER_FORGOTTEN_AT_ONCE,
    /** S8: a replica leads with any log. */
    SHORT_LOG_LEADS,
    /** S9: only the local log is asked for the end of an epoch. */
    LOCAL_EPOCHS_ONLY,
    /** S11: an outage of the store is reported as OFFSET_OUT_OF_RANGE. */
    OUTAGE_OUT_OF_RANGE,
    /** S12: damage in a downloaded chunk is not noticed. */
    UNCHECKED_CHUNK,
    /** S14: a restored log knows the producers of the former cluster. */
    PRODUCERS_RESTORED,
    /** S16: a recovered topic keeps its tier and the old states. */
    TIER_ID_KEPT;

    TieredPartitionDecisions plan() {
        return new WrongTierPlan(this);
    }

    Decisions decisions() {
        return switch (this) {
            case COMMIT_OF_ANY_EPOCH -> believing(TierBug::inPresentEpoch);
            case COMMIT_AFTER_ANY_MANIFEST -> believing(TierBug::afterPresentManifest);
            default -> Decisions.PROTOCOL;
        };
    }

    private static Decisions believing(BiFunction<MetadataImage, TierCommit, TierCommit> belief) {
        return (state, command, at, timeMs) -> {
            if (command instanceof MetadataCommand.ChangeTiers tiers
                    && tiers.request() instanceof TierRequest.Commit commits) {
                List<TierCommit> believed =
                        commits.commits().stream()
                                .map(commit -> belief.apply(state.image(), commit))
                                .toList();
                return state.decide(
                        new MetadataCommand.ChangeTiers(new TierRequest.Commit(believed)),
                        at,
                        timeMs);
            }
            return state.decide(command, at, timeMs);
        };
    }

    private static TierCommit inPresentEpoch(MetadataImage image, TierCommit commit) {
        return with(
                commit,
                image.partition(commit.topicId(), commit.partition())
                        .map(PartitionEntry::leaderEpoch)
                        .orElse(0),
                commit.previous());
    }

    private static TierCommit afterPresentManifest(MetadataImage image, TierCommit commit) {
        return with(
                commit,
                commit.leaderEpoch(),
                image.tiers().stateOf(commit.topicId(), commit.partition()).manifest());
    }

    private static TierCommit with(TierCommit commit, int epoch, Optional<ObjectName> previous) {
        return new TierCommit(
                commit.topicId(),
                commit.partition(),
                commit.tierId(),
                epoch,
                commit.logStartOffset(),
                commit.localStartOffset(),
                previous,
                commit.uploaded());
    }

    /** Returns the bucket as all brokers see it. */
    ObjectStore shared(SimBucket bucket) {
        return switch (this) {
            case NAMES_WITHOUT_THE_EPOCH -> WrongStores.ignoringEpochs(bucket);
            case TIER_FORGOTTEN_AT_ONCE -> WrongStores.forgettingEmptyTiers(bucket);
            case UNCHECKED_CHUNK -> WrongStores.hidingDamage(bucket);
            default -> bucket;
        };
    }

    /** Returns the store as one process sees it. */
    ObjectStore ofBroker(ObjectStore store, SimCluster cluster, SimBroker broker) {
        return switch (this) {
            case MANIFEST_BEFORE_DATA -> WrongStores.storingDataLast(store);
            case DELETION_BEFORE_THE_COMMIT -> WrongStores.deletingUploaded(store, cluster, broker);
            case SWEEP_ABOVE_THE_MANIFEST -> WrongStores.sweepingAbove(store);
            default -> store;
        };
    }

    void plantIn(SimNetwork network) {
        if (this == OUTAGE_OUT_OF_RANGE) {
            network.rewrite(
                    LogServiceGrpc.getListOffsetsMethod().getFullMethodName(), TierBug::outOfRange);
        }
    }

    private static byte[] outOfRange(byte[] answer) {
        try {
            ListOffsetsResponse.Builder response =
                    ListOffsetsResponse.parseFrom(answer).toBuilder();
            for (OffsetResult.Builder result : response.getResultsBuilderList()) {
                StatusTranslator.fromStatus(result.getError())
                        .filter(failure -> failure.error() == LogError.READ_FAILED)
                        .map(failure ->
                                LogFailure.of(LogError.OFFSET_OUT_OF_RANGE, failure.message()))
                        .ifPresent(failure -> result.setError(StatusTranslator.toStatus(failure)));
            }
            return response.build().toByteArray();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the first state of a cluster that was recovered from {@code old}. */
    ControllerState recovered(ControllerState old, ControllerState first) {
        if (this != TIER_ID_KEPT) {
            return first;
        }
        List<TierChange> changes = new ArrayList<>();
        old.image().tiers().forEachChange(first.image().tiers().topics().keySet(), changes::add);
        MetadataImage image = first.image();
        for (TierChange change : changes) {
            image = image.apply(new MetadataChange.TierChanged(change));
        }
        return new ControllerState(image, first.ledger());
    }
}
