// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.routing;

import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.StagedPartition;
import io.taffrail.broker.coordinator.GroupTranslator;
import io.taffrail.broker.coordinator.PositionLogLookup;
import io.taffrail.broker.coordinator.PositionLogLookup.Lookup;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.PositionLogView;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicImage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/**
 * Checks the offsets that a consumer or a transaction commits against the metadata and the
 * partitions' logs, before the coordinator decides (G10, G16). The usual commit, by the member that
 * owns the partition, waits for nothing. Thread-safe.
 */
public final class CommitChecks {
    private static final Duration CONFIRMATION = Duration.ofSeconds(1);

    private static final LogPosition START = new LogPosition(0, OptionalInt.empty());

    private final ClusterView cluster;
    private final PositionLogLookup views;

    /** Result for one position. */
    sealed interface Checked {
        record Passed(GroupPartitionPosition progress) implements Checked {}

        record Refused(LogFailure why) implements Checked {}
    }

    public CommitChecks(ClusterView cluster, PositionLogLookup views) {
        this.cluster = cluster;
        this.views = views;
    }

    /** Completes with a result for each position, in their order. Never fails. */
    CompletableFuture<List<Checked>> check(List<GroupPosition> positions) {
        return check(positions, false);
    }

    CompletableFuture<List<Checked>> check(CommitRequest request) {
        return check(request.getPositionsList(), request.getVerbatim());
    }

    /** Completes with the ids of partitions, or fails if one does not exist. */
    CompletableFuture<List<PartitionId>> partitions(List<StagedPartition> named) {
        List<PartitionId> known = known(named);
        return known.size() == named.size()
                ? CompletableFuture.completedFuture(known)
                : cluster.confirmed(CONFIRMATION)
                        .thenCompose(confirmed ->
                                known(named).size() == named.size()
                                        ? CompletableFuture.completedFuture(known(named))
                                        : CoordinatorAnswers.fail(
                                                LogFailure.of(
                                                        confirmed.isPresent()
                                                                ? LogError.UNKNOWN_TOPIC
                                                                : LogError.LEADER_UNKNOWN,
                                                        "a topic or partition of the transaction does not exist")));
    }

    private List<PartitionId> known(List<StagedPartition> named) {
        MetadataImage image = cluster.image();
        return named.stream()
                .flatMap(each ->
                        image
                                .topic(each.getTopic())
                                .flatMap(topic -> topic.partition(each.getPartition()))
                                .stream())
                .map(entry -> new PartitionId(entry.topicId(), entry.partition()))
                .toList();
    }

    private CompletableFuture<List<Checked>> check(
            List<GroupPosition> positions, boolean verbatim) {
        List<Checked> checked = againstMetadata(positions, verbatim, false);
        if (checked.stream()
                .allMatch(each ->
                        each instanceof Checked.Passed passed
                                && unknownEpoch(passed.progress()).isEmpty())) {
            return againstLogs(checked);
        }
        return cluster.confirmed(CONFIRMATION)
                .thenCompose(confirmed ->
                        againstLogs(againstMetadata(positions, verbatim, confirmed.isPresent())));
    }

    private List<Checked> againstMetadata(
            List<GroupPosition> positions, boolean verbatim, boolean confirmed) {
        return positions.stream()
                .map(position -> againstMetadata(position, verbatim, confirmed))
                .toList();
    }

    /**
     * Checks that the partition and the epoch exist. An owner is refused only for certain, because
     * it takes a refusal as final.
     */
    private Checked againstMetadata(GroupPosition position, boolean verbatim, boolean confirmed) {
        boolean isOwner = position.getGrant() != 0; // then the group itself knows the partition
        Optional<GroupPartitionPosition> progress =
                isOwner
                        ? Optional.of(GroupTranslator.toModel(position))
                        : withTopicId(position).map(sent -> verbatim ? keptVerbatim(sent) : sent);
        Optional<LogFailure> refusal =
                progress.isPresent()
                        ? unknownEpoch(progress.get())
                        : Optional.of(
                                LogFailure.of(
                                        LogError.UNKNOWN_TOPIC,
                                        "the topic or partition does not exist"));
        if (refusal.isEmpty() || (isOwner && !confirmed)) {
            return new Checked.Passed(progress.orElseThrow());
        }
        return new Checked.Refused(
                confirmed
                        ? refusal.get()
                        : LogFailure.of(
                                LogError.LEADER_UNKNOWN,
                                "the coordinator does not know the topic or the leader epoch, and"
                                        + " no controller answers"));
    }

    /**
     * Believes the epoch only if an unclean election has followed it, because Sarama repeats an old
     * one with every later offset.
     */
    private GroupPartitionPosition keptVerbatim(GroupPartitionPosition sent) {
        LogPosition position = sent.position();
        if (position.offset() < 0) {
            return sent.keptVerbatim(START);
        }
        int epoch = position.leaderEpoch().orElse(-1);
        boolean mayBeLost =
                cluster.image()
                        .partition(sent.partition().topicId(), sent.partition().partition())
                        .filter(entry -> epoch >= 0 && epoch < entry.uncleanEpoch())
                        .isPresent();
        return sent.keptVerbatim(
                mayBeLost ? position : new LogPosition(position.offset(), OptionalInt.empty()));
    }

    /** Returns the position, or empty if this broker does not know its partition. */
    private Optional<GroupPartitionPosition> withTopicId(GroupPosition position) {
        MetadataImage image = cluster.image();
        Optional<TopicImage> topic =
                position.getTopicId().isEmpty()
                        ? image.topic(position.getTopic())
                        : image.topic(TopicId.parse(position.getTopicId()));
        return topic.filter(known -> known.partition(position.getPartition()).isPresent())
                .map(known -> known.topic().topicId().toString())
                .map(id -> GroupTranslator.toModel(position.toBuilder().setTopicId(id).build()));
    }

    private Optional<LogFailure> unknownEpoch(GroupPartitionPosition progress) {
        PartitionId partition = progress.partition();
        return cluster.image()
                .partition(partition.topicId(), partition.partition())
                .flatMap(entry ->
                        PositionLogView.unknownEpoch(progress.position(), entry.leaderEpoch()));
    }

    /**
     * Compares positions with grant 0 with their logs. Those whose leaders do not answer pass, and
     * are left to {@code PositionReview}.
     */
    private CompletableFuture<List<Checked>> againstLogs(List<Checked> checked) {
        List<Lookup> lookups = checked.stream().flatMap(each -> lookup(each).stream()).toList();
        if (lookups.isEmpty()) {
            return CompletableFuture.completedFuture(checked);
        }
        return views.find(lookups)
                .thenApply(found -> checked.stream().map(each -> againstLog(each, found)).toList());
    }

    private static Optional<Lookup> lookup(Checked checked) {
        return checked instanceof Checked.Passed passed && passed.progress().grant() == 0
                ? Optional.of(
                                new Lookup(
                                        passed.progress().partition(),
                                        passed.progress().position(),
                                        true))
                        .filter(lookup -> !lookup.isNeedless())
                : Optional.empty();
    }

    private static Checked againstLog(Checked checked, Map<Lookup, PositionLogView> found) {
        Optional<PositionLogView> view = lookup(checked).map(found::get);
        if (view.isEmpty()) {
            return checked;
        }
        GroupPartitionPosition sent = ((Checked.Passed) checked).progress();
        Optional<LogFailure> refusal = view.get().refusal(sent.position());
        if (refusal.isEmpty()) {
            return new Checked.Passed(sent.at(view.get().withEpoch(sent.position())));
        }
        if (sent.verbatim().isEmpty()) {
            return new Checked.Refused(refusal.get());
        }
        return sent.position().leaderEpoch().isPresent()
                ? checked
                : new Checked.Passed(sent.at(START));
    }
}
