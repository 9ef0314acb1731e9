// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.common.collect.Maps;
import io.taffrail.api.internal.v1.ShareEnd;
import io.taffrail.api.internal.v1.ShareResult;
import io.taffrail.api.internal.v1.ShareTask;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.KafkaTransactionEvent;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.transactions.parts.TransactionPartTranslator;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the commit or abort of each Kafka transaction to the partitions and consumer groups that
 * took part in it (K4). Belongs to the coordinators' thread.
 *
 * <p>A round asks these participants for their open parts of the transaction, writes the writer's
 * record, and sends the markers once that is committed. The next transaction begins only after a
 * later record, so no report in a marker can be of a part of that one. A deposed coordinator could
 * get such a report, but cannot commit the record. In the first round, the record is the decision
 * itself.
 */
final class KafkaTransactionMarkerSender {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaTransactionMarkerSender.class);
    private static final long RETRY_MS = 300;

    /** Time for which a decision waits for reports. It needs none. */
    private static final Duration FIRST_REPORTS = Duration.ofMillis(100);

    /** Time for which a silent participant holds up the markers of the others. */
    private static final Duration LATER_REPORTS = Duration.ofSeconds(3);

    private final GroupCoordinator coordinator;
    private final CoordinatorEnvironment environment;
    private final Set<Long> inRound = new HashSet<>();
    private final Map<Long, Long> dueMs = new LinkedHashMap<>();

    KafkaTransactionMarkerSender(GroupCoordinator coordinator, CoordinatorEnvironment environment) {
        this.coordinator = coordinator;
        this.environment = environment;
    }

    /** Called for each writer that a new coordinator finds, and whenever one changes. */
    void note(long writerId, WriterEntry writer) {
        if (writer.stage().filter(KafkaTransaction::isEnding).isPresent()) {
            dueMs.putIfAbsent(writerId, 0L);
        }
    }

    /** Decides about the end of a transaction. Completes with the reply, before the markers. */
    CompletableFuture<CoordinatorReply> end(KafkaTransactionEvent.End event) {
        Optional<KafkaTransaction> open =
                stageOf(event.writerId())
                        .filter(stage ->
                                stage.isOpen()
                                        && event.number().equals(OptionalInt.of(stage.number())));
        return open.isPresent() && !inRound.contains(event.writerId())
                ? round(event, open.get().number(), open.get().participants(), FIRST_REPORTS)
                : coordinator.ask(event);
    }

    private Optional<KafkaTransaction> stageOf(long writerId) {
        return coordinator.state().table().writers().find(writerId).flatMap(WriterEntry::stage);
    }

    /**
     * Returns whether a marker is owed to a topic that this broker does not know. It may have been
     * deleted while the transaction was open.
     */
    boolean awaitUnknownTopic() {
        MetadataImage image = coordinator.state().metadata();
        return dueMs.keySet().stream()
                .flatMap(id -> stageOf(id).stream())
                .flatMap(stage -> stage.owed().stream())
                .anyMatch(each ->
                        each instanceof KafkaTransaction.InPartition in
                                && image.topic(in.partition().topicId()).isEmpty());
    }

    void tick(long nowMs) {
        dueMs.keySet().removeIf(id -> stageOf(id).filter(KafkaTransaction::isEnding).isEmpty());
        for (long writerId : List.copyOf(dueMs.keySet())) {
            if (!inRound.contains(writerId) && nowMs >= dueMs.get(writerId)) {
                WriterEntry writer =
                        coordinator.state().table().writers().find(writerId).orElseThrow();
                KafkaTransaction stage = writer.stage().orElseThrow();
                var _ =
                        round(
                                new KafkaTransactionEvent.Reported(
                                        writerId, writer.terms().groupId()),
                                stage.number() - 1,
                                stage.owed(),
                                LATER_REPORTS);
            }
        }
    }

    private CompletableFuture<CoordinatorReply> round(
            KafkaTransactionEvent.OfWriter write,
            int number,
            List<KafkaTransaction.Participant> participants,
            Duration patience) {
        long writerId = write.writerId();
        inRound.add(writerId);
        Map<KafkaTransaction.Participant, Optional<ShareEnd>> questions =
                Maps.toMap(participants, any -> Optional.empty());
        CompletableFuture<CoordinatorReply> reply = new CompletableFuture<>();
        var _ =
                within(patience, ask(writerId, questions))
                        .thenCompose(reports ->
                                coordinator
                                        .ask(write)
                                        .thenComposeAsync(
                                                written -> {
                                                    reply.complete(written);
                                                    return written
                                                                            instanceof
                                                                            CoordinatorReply.Staged
                                                                                    staged
                                                                    && staged.stage().number()
                                                                            == number + 1
                                                            ? mark(
                                                                    writerId,
                                                                    staged.stage(),
                                                                    reports)
                                                            : CompletableFuture.completedFuture(
                                                                    Map
                                                                            .<KafkaTransaction
                                                                                            .Participant,
                                                                                    ShareEnd>
                                                                                    of());
                                                },
                                                environment::run))
                        .thenAcceptAsync(
                                marked -> {
                                    inRound.remove(writerId);
                                    dueMs.put(writerId, environment.time().ms() + RETRY_MS);
                                    if (!marked.isEmpty()) {
                                        coordinator.add(
                                                new KafkaTransactionEvent.Marked(
                                                        writerId,
                                                        write.groupId(),
                                                        number,
                                                        List.copyOf(marked.keySet())));
                                    }
                                },
                                environment::run);
        return reply;
    }

    private CompletableFuture<Map<KafkaTransaction.Participant, ShareEnd>> mark(
            long writerId,
            KafkaTransaction stage,
            Map<KafkaTransaction.Participant, ShareEnd> reports) {
        return within(
                Duration.ofSeconds(10),
                ask(
                        writerId,
                        Maps.toMap(
                                stage.owed().stream().filter(reports::containsKey).toList(),
                                each ->
                                        Optional.of(
                                                reports.get(each).toBuilder()
                                                        .setCommit(stage.committed())
                                                        .build()))));
    }

    /** Completes with the answers that have arrived in time. */
    private CompletableFuture<Map<KafkaTransaction.Participant, ShareEnd>> within(
            Duration patience,
            Map<KafkaTransaction.Participant, CompletableFuture<Optional<ShareEnd>>> answers) {
        return new TimeLimit(environment.thread(), patience)
                .orElse(
                        CompletableFuture.allOf(
                                answers.values().toArray(CompletableFuture<?>[]::new)),
                        null)
                .thenApply(over -> {
                    Map<KafkaTransaction.Participant, ShareEnd> arrived = new LinkedHashMap<>();
                    answers.forEach((each, answer) ->
                            answer.getNow(Optional.empty())
                                    .ifPresent(share -> arrived.put(each, share)));
                    return arrived;
                });
    }

    /**
     * Sends a marker to each participant that has one, and asks the others for reports. A failure
     * is an empty answer.
     */
    private Map<KafkaTransaction.Participant, CompletableFuture<Optional<ShareEnd>>> ask(
            long writerId, Map<KafkaTransaction.Participant, Optional<ShareEnd>> markers) {
        Map<KafkaTransaction.Participant, CompletableFuture<Optional<ShareEnd>>> answers =
                new LinkedHashMap<>();
        Map<KafkaTransaction.Participant, ShareTask> tasks = new LinkedHashMap<>();
        markers.forEach((each, marker) -> {
            if (each instanceof KafkaTransaction.InPartition in) {
                ShareTask.Builder task =
                        ShareTask.newBuilder()
                                .setProducerId(writerId)
                                .setShare(TransactionPartTranslator.toProto(in.partition()));
                tasks.put(
                        each,
                        marker.map(end -> task.setMark(true).setEnd(end))
                                .orElseGet(() -> task.setReport(true))
                                .build());
            } else {
                answers.put(
                        each,
                        askGroup(writerId, ((KafkaTransaction.InGroup) each).groupId(), marker));
            }
        });
        Iterator<CompletableFuture<ShareResult>> results =
                environment.shares().ask(List.copyOf(tasks.values())).iterator();
        tasks.keySet()
                .forEach(each ->
                        answers.put(
                                each,
                                results.next()
                                        .thenApply(result ->
                                                result.hasError()
                                                        ? failed(
                                                                each,
                                                                result.getError().getMessage())
                                                        : Optional.of(result.getReported()))));
        return answers;
    }

    private CompletableFuture<Optional<ShareEnd>> askGroup(
            long writerId, String groupId, Optional<ShareEnd> marker) {
        WriterRequest.Builder request =
                WriterRequest.newBuilder().setWriter(Writer.newBuilder().setProducerId(writerId));
        marker.ifPresentOrElse(
                end -> request.getMarkGroupBuilder().setGroupId(groupId).setEnd(end),
                () -> request.setReportGroup(groupId));
        return environment
                .writers()
                .ask(GroupTopic.partitionOf(groupId), request.build(), Optional.empty())
                .handle((answer, thrown) ->
                        thrown == null
                                ? Optional.of(answer.getReported())
                                : failed(
                                        new KafkaTransaction.InGroup(groupId),
                                        thrown.getMessage()));
    }

    private static Optional<ShareEnd> failed(KafkaTransaction.Participant participant, String why) {
        LOG.debug("the end of a transaction in {} will be tried again: {}", participant, why);
        return Optional.empty();
    }
}
