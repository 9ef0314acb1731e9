// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.routing;

import io.taffrail.api.internal.v1.GroupMarker;
import io.taffrail.api.internal.v1.GroupQuestion;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.AddToTransactionRequest;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.EndTransactionRequest;
import io.taffrail.api.v1.StagedState;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.coordinator.GroupCoordinator;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.PendingOffsets;
import io.taffrail.broker.transactions.parts.TransactionPartTranslator;
import io.taffrail.model.ReportedTransactionPart;
import io.taffrail.model.cluster.MetadataImage;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Answers the requests about one producer's Kafka transaction at a coordinator on this broker, such
 * as adding partitions, committing offsets and ending it. It turns each request into an event, and
 * the coordinator's reply into the response. Thread-safe.
 */
final class KafkaTransactionAnswers {
    private final GroupCoordinator coordinator;
    private final CommitChecks checks;
    private final long writerId;
    private final String groupId;

    KafkaTransactionAnswers(GroupCoordinator coordinator, CommitChecks checks, Writer writer) {
        this.coordinator = coordinator;
        this.checks = checks;
        this.writerId = writer.getProducerId();
        this.groupId = writer.getGroupId();
    }

    private CompletableFuture<CoordinatorReply> ask(CoordinatorEvent event) {
        return coordinator.ask(event).thenCompose(CoordinatorAnswers::orFail);
    }

    /**
     * Waits for the markers of the last transaction, so that it does not merge with this one (K5).
     */
    CompletableFuture<WriterResponse> add(AddToTransactionRequest request) {
        return checks.partitions(request.getPartitionsList())
                .thenApply(partitions ->
                        Stream.<KafkaTransaction.Participant>concat(
                                        partitions.stream().map(KafkaTransaction.InPartition::new),
                                        request.getGroupIdsList().stream()
                                                .map(KafkaTransaction.InGroup::new))
                                .toList())
                .thenCompose(participants ->
                        coordinator
                                .reads()
                                .awaitMarkers(writerId)
                                .thenCompose(marked ->
                                        ask(
                                                new KafkaTransactionEvent.Add(
                                                        writerId, groupId, participants))))
                .thenApply(reply ->
                        WriterResponse.newBuilder()
                                .setNumber(((CoordinatorReply.Staged) reply).stage().number())
                                .build());
    }

    CompletableFuture<WriterResponse> end(EndTransactionRequest request) {
        OptionalInt number =
                request.hasNumber() ? OptionalInt.of(request.getNumber()) : OptionalInt.empty();
        return coordinator
                .end(new KafkaTransactionEvent.End(writerId, groupId, number, request.getCommit()))
                .thenCompose(CoordinatorAnswers::orFail)
                .thenApply(reply -> ((CoordinatorReply.Staged) reply).stage())
                .thenCompose(stage ->
                        coordinator
                                .reads()
                                .awaitMarkers(writerId)
                                .thenApply(marked ->
                                        WriterResponse.newBuilder()
                                                .setCommitted(
                                                        stage.number() == 0
                                                                ? request.getCommit()
                                                                : stage.committed())
                                                .build()));
    }

    CompletableFuture<WriterResponse> stage(CommitRequest request, Optional<String> principal) {
        return checks.check(request)
                .thenCompose(checked ->
                        ask(new KafkaTransactionEvent.Positions(
                                        writerId,
                                        request.getGroupId(),
                                        CoordinatorAnswers.passed(checked),
                                        request.getLease(),
                                        principal))
                                .thenApply(reply ->
                                        WriterResponse.newBuilder()
                                                .setStaged(
                                                        CoordinatorAnswers.response(
                                                                checked,
                                                                (CoordinatorReply.Committed) reply))
                                                .build()));
    }

    CompletableFuture<WriterResponse> report(String ofGroup) {
        return coordinator
                .reads()
                .read(state ->
                        new ReportedTransactionPart(
                                state.leaderEpoch(),
                                state.table().pending().find(ofGroup, writerId).stream()
                                        .mapToLong(PendingOffsets::grant)
                                        .findAny()))
                .thenApply(share ->
                        WriterResponse.newBuilder()
                                .setReported(TransactionPartTranslator.toProto(share))
                                .build());
    }

    CompletableFuture<WriterResponse> mark(GroupMarker marker) {
        return ask(new KafkaTransactionEvent.Marker(
                        writerId,
                        marker.getGroupId(),
                        TransactionPartTranslator.toModel(marker.getEnd()),
                        marker.getEnd().getCommit()))
                .thenApply(done -> WriterResponse.getDefaultInstance());
    }

    CompletableFuture<WriterResponse> resolve(GroupQuestion question) {
        return ask(new KafkaTransactionEvent.Inquire(
                        writerId,
                        groupId,
                        new KafkaTransaction.InGroup(question.getGroupId()),
                        question.getAgeMs()))
                .thenApply(reply ->
                        WriterResponse.newBuilder()
                                .setAborted(((CoordinatorReply.Aborted) reply).isAborted())
                                .build());
    }

    /** Names the partitions only if the metadata is given. */
    static StagedState describe(KafkaTransaction stage, Optional<MetadataImage> image) {
        StagedState.Builder state =
                StagedState.newBuilder()
                        .setNumber(stage.number())
                        .setCommitted(stage.committed())
                        .setOpen(stage.isOpen())
                        .setBeginTimeMs(stage.beginTimeMs());
        for (KafkaTransaction.Participant each : stage.participants()) {
            if (each instanceof KafkaTransaction.InPartition in) {
                image.flatMap(known -> known.topic(in.partition().topicId()))
                        .ifPresent(topic ->
                                state.addPartitionsBuilder()
                                        .setTopic(topic.topic().name())
                                        .setPartition(in.partition().partition()));
            }
        }
        return state.build();
    }
}
