// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import io.taffrail.api.v1.FetchResponse;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import io.taffrail.broker.state.metadata.MetadataImageRule;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.simulation.raft.Decisions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Bugs that a simulated cluster can be built with, to test that the simulation finds them. Each is
 * planted from outside: by wrong rules, a disk that lies, or a request that is swallowed.
 */
public enum PlantedBug {
    /** No bug. */
    NONE,
    /** P1: a restarted process is mistaken for the one before it. */
    SAME_EPOCH_RESTART,
    /** P12: acknowledgements to an earlier leadership still count in a later one. */
    STALE_ACKNOWLEDGEMENT,
    /**
     * I8: the controllers add a follower to the ISR because of records that only its earlier
     * process had.
     */
    BROKER_EPOCH_IGNORED,
    /** P9: the controllers accept ISR proposals from former leaders. */
    LEADER_EPOCH_IGNORED,
    /**
     * P8, planted in both places that enforce it. The controllers accept a proposal although the
     * partition has changed since. The leader takes the answer for the partition's state, with the
     * min ISR that it knew before.
     */
    ISR_RACES_WITH_MIN_ISR,
    /**
     * P4, planted in both places that enforce it. A broker applies images that are older than its
     * registration, and deletes logs at once instead of setting them aside.
     */
    STRAYS_OF_AN_OLD_IMAGE_DELETED,
    /** I3: members whose joining is only proposed count towards the min ISR. */
    MIN_ISR_OF_THE_MAXIMAL_ISR,
    /** I3: the high watermark does not wait for members whose joining is proposed. */
    HIGH_WATERMARK_OF_THE_COMMITTED_ISR,
    /** I3: the high watermark waits for the leader alone. */
    ACKNOWLEDGED_BEFORE_REPLICATION,
    /** I4: a duplicate is answered before its original is committed. */
    DUPLICATE_ANSWERED_EARLY,
    /** I8: a follower joins the ISR before it has all committed records. */
    JOINS_BEFORE_IT_HAS_EVERYTHING,
    /** P22: tombstones are removed before absent replicas have seen them. */
    TOMBSTONES_WAIT_FOR_NOBODY,
    /** P23: followers do not know the producers of the records that they copy. */
    PRODUCERS_UNKNOWN_TO_FOLLOWERS,
    /** P12: a follower keeps records that its leader does not have. */
    NO_TRUNCATION,
    /** I6: a follower truncates committed records because its leader lacks them. */
    COMMITTED_RECORDS_TRUNCATED,
    /** P27: a follower serves its whole log. */
    FOLLOWER_SERVES_UNCOMMITTED,
    /** P28: a follower answers a Read before it knows the leader's high watermark. */
    READ_ENDS_AT_THE_FOLLOWERS_END,
    /** Log files are never forced to disk. */
    ACKNOWLEDGED_BEFORE_FSYNC,
    /** P18: records that recovery found in the page cache count as durable. */
    NO_FSYNC_AFTER_RECOVERY,
    /** P17: lost bytes that may have been acknowledged are not reported. */
    TORN_TAIL_TAKEN_FOR_HARMLESS;

    /** Returns the rules of leaders and followers. */
    public ReplicaStateFactory rules() {
        return switch (this) {
            case STALE_ACKNOWLEDGEMENT -> rememberingAcknowledgements();
            case ISR_RACES_WITH_MIN_ISR ->
                    WrongRules.ofLeaders(WrongLeaderState::takesAnswersForMetadata);
            case MIN_ISR_OF_THE_MAXIMAL_ISR ->
                    WrongRules.ofLeaders(WrongLeaderState::countsProposedMembers);
            case HIGH_WATERMARK_OF_THE_COMMITTED_ISR ->
                    WrongRules.ofLeaders(WrongLeaderState::waitsForCommittedMembersOnly);
            case ACKNOWLEDGED_BEFORE_REPLICATION ->
                    WrongRules.ofLeaders(WrongLeaderState::waitsForNobody);
            case DUPLICATE_ANSWERED_EARLY ->
                    WrongRules.ofLeaders(WrongLeaderState::answersDuplicatesAtOnce);
            case TOMBSTONES_WAIT_FOR_NOBODY ->
                    WrongRules.ofLeaders(WrongLeaderState::forgetsWhoIsAway);
            case JOINS_BEFORE_IT_HAS_EVERYTHING ->
                    WrongRules.ofLeaders(WrongLeaderState::letsEverybodyJoin);
            case NO_TRUNCATION -> WrongRules.ofFollowers(WrongFollowerState::cutsNothing);
            case COMMITTED_RECORDS_TRUNCATED ->
                    WrongRules.ofFollowers(WrongFollowerState::cutsWhatIsCommitted);
            case FOLLOWER_SERVES_UNCOMMITTED ->
                    WrongRules.ofFollowers(WrongFollowerState::servesItsWholeLog);
            default -> ReplicaStateFactory.PROTOCOL;
        };
    }

    private static ReplicaStateFactory rememberingAcknowledgements() {
        Map<WrongLeaderState.Acknowledger, Long> memory = new HashMap<>();
        return WrongRules.ofLeaders(
                start -> WrongLeaderState.remembersAcknowledgements(start, memory));
    }

    /**
     * Removes the high watermark from the answer that starts a Read at a follower. No other call
     * uses slot 0.
     */
    public static byte[] withoutLeadersEnd(byte[] answer) {
        try {
            FetchResponse response = FetchResponse.parseFrom(answer);
            return response.getSlot() == 0 && response.hasOpened()
                    ? response.toBuilder().clearHighWatermark().build().toByteArray()
                    : answer;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the decisions of controllers. */
    public Decisions decisions() {
        return switch (this) {
            case BROKER_EPOCH_IGNORED -> WrongDecisions::ignoringBrokerEpochs;
            case LEADER_EPOCH_IGNORED -> WrongDecisions::ignoringLeaderEpochs;
            case ISR_RACES_WITH_MIN_ISR -> WrongDecisions::ignoringPartitionEpochs;
            default -> Decisions.PROTOCOL;
        };
    }

    /** Returns the rule by which brokers accept metadata images. */
    public MetadataImageRule images() {
        return this == STRAYS_OF_AN_OLD_IMAGE_DELETED
                ? (image, registered) -> true
                : MetadataImageRule.PROTOCOL;
    }

    /** Returns the disk as the broker sees it. */
    public FileSystem onDisk(FileSystem disk) {
        return this == STRAYS_OF_AN_OLD_IMAGE_DELETED ? new ForgetfulStrays(disk) : disk;
    }

    /**
     * Returns whether the anomalies of a run are caused by this bug, and not only by the way it was
     * planted.
     */
    public boolean isConvictedBy(List<String> wrong) {
        return switch (this) {
            case PRODUCERS_UNKNOWN_TO_FOLLOWERS -> // their entries also differ in bytes (I2)
                    wrong.stream().anyMatch(each -> each.contains("UNKNOWN_PRODUCER"));
            case TOMBSTONES_WAIT_FOR_NOBODY ->
                    wrong.stream().anyMatch(each -> each.contains("P22"));
            case DUPLICATE_ANSWERED_EARLY ->
                    wrong.stream().anyMatch(each -> each.contains("I4") || each.contains("lost"));
            case COMMITTED_RECORDS_TRUNCATED ->
                    wrong.stream()
                            .anyMatch(each ->
                                    each.contains("lost") || each.contains("was truncated"));
            case STRAYS_OF_AN_OLD_IMAGE_DELETED -> // an old image also repeats a leader epoch (I1)
                    wrong.stream()
                            .anyMatch(each -> each.contains("healing") || each.contains("lost"));
            case FOLLOWER_SERVES_UNCOMMITTED ->
                    wrong.stream().anyMatch(each -> each.contains("I4"));
            case READ_ENDS_AT_THE_FOLLOWERS_END ->
                    wrong.stream().anyMatch(each -> each.contains("P28"));
            default -> !wrong.isEmpty();
        };
    }
}
