// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.routing;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.DecideTransaction;
import io.taffrail.api.internal.v1.OpenShare;
import io.taffrail.api.internal.v1.OpenShares;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.DescribeWritersRequest;
import io.taffrail.api.v1.DescribeWritersResponse;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.Writer;
import io.taffrail.api.v1.WriterDescription;
import io.taffrail.broker.coordinator.GroupCoordinator;
import io.taffrail.broker.coordinator.WriterLists;
import io.taffrail.broker.coordinator.routing.CommitChecks.Checked;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.TransactionOffset;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.broker.transactions.parts.TransactionPartTranslator;
import io.taffrail.broker.transactions.writers.WriterFencingDecisions;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.Permission;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Answers the requests about transactional producers (writers) at one coordinator, such as opening
 * or closing a producer and ending its transaction. It turns them into the coordinator's events,
 * and refuses a caller that uses another principal's producer. Thread-safe.
 */
final class WriterAnswers {
    private static final int USUAL_TIMEOUT_MS = 10_000;

    private final GroupCoordinator coordinator;
    private final CommitChecks checks;
    private final BiPredicate<String, Permission> canUse;

    WriterAnswers(
            GroupCoordinator coordinator,
            CommitChecks checks,
            BiPredicate<String, Permission> canUse) {
        this.coordinator = coordinator;
        this.checks = checks;
        this.canUse = canUse;
    }

    CompletableFuture<WriterResponse> answer(WriterRequest request, Optional<String> principal) {
        Writer writer = request.getWriter();
        if (!request.hasEnd()
                && coordinator.reads().isForeignWriter(writer.getProducerId(), principal)) {
            return CoordinatorAnswers.fail(
                    LogFailure.of(
                            LogError.ACCESS_DENIED, "another principal has opened this writer"));
        }
        KafkaTransactionAnswers staged = new KafkaTransactionAnswers(coordinator, checks, writer);
        return switch (request.getRequestCase()) {
            case OPEN ->
                    releaseAndOpen(
                            new CoordinatorEvent.OpenWriter(
                                    writer.getProducerId(),
                                    terms(request.getOpen(), principal),
                                    request.getMayAlter(),
                                    request.getOpen().getStaged(),
                                    request.getOpen().hasHolder()
                                            ? OptionalLong.of(request.getOpen().getHolder())
                                            : OptionalLong.empty()));
            case DECIDE ->
                    checks.check(request.getDecide().getPositionsList())
                            .thenCompose(checked ->
                                    decide(writer, request.getDecide(), checked, principal));
            case CLOSE ->
                    ask(
                            new CoordinatorEvent.CloseWriter(
                                    writer.getGroupId(),
                                    writer.getProducerId(),
                                    request.getClose()));
            case RESOLVE ->
                    ask(
                            new CoordinatorEvent.Resolve(
                                    request.getResolve().getSharesList().stream()
                                            .map(WriterAnswers::question)
                                            .toList()));
            case DESCRIBE ->
                    coordinator.reads().read(state -> describe(state, request.getDescribe()));
            case GROUPS_OF ->
                    coordinator
                            .reads()
                            .read(state ->
                                    groupsOf(state.table().writers(), request.getGroupsOf()));
            case ADD -> staged.add(request.getAdd());
            case END -> staged.end(request.getEnd());
            case STAGE -> staged.stage(request.getStage(), principal);
            case REPORT_GROUP -> staged.report(request.getReportGroup());
            case MARK_GROUP -> staged.mark(request.getMarkGroup());
            case RESOLVE_GROUP -> staged.resolve(request.getResolveGroup());
            case REQUEST_NOT_SET ->
                    CoordinatorAnswers.fail(
                            LogFailure.invalidArgument(
                                    "request", "this broker does not know the request"));
        };
    }

    /** Frees an abandoned name first (T2). If that is refused, the opening has the answer. */
    private CompletableFuture<WriterResponse> releaseAndOpen(CoordinatorEvent.OpenWriter event) {
        return WriterFencingDecisions.release(coordinator.reads().writers(), event, canUse)
                .map(close -> coordinator.ask(close).thenCompose(closed -> open(event)))
                .orElseGet(() -> open(event));
    }

    /**
     * Opens a writer. A new instance reads its state next, so it waits for the former one's commits
     * (T2).
     */
    private CompletableFuture<WriterResponse> open(CoordinatorEvent.OpenWriter event) {
        WriterOptions terms = event.terms();
        if (terms.name().isEmpty() || (terms.replaces() != 0 && !event.isStaged())) {
            return ask(event);
        }
        return ask(event)
                .thenCompose(opened ->
                        coordinator
                                .reads()
                                .awaitMarkers(terms.groupId())
                                .thenApply(marked -> opened));
    }

    private CompletableFuture<WriterResponse> ask(CoordinatorEvent event) {
        return coordinator
                .ask(event)
                .thenCompose(CoordinatorAnswers::orFail)
                .thenApply(WriterAnswers::response);
    }

    private static WriterResponse response(CoordinatorReply reply) {
        WriterResponse.Builder response = WriterResponse.newBuilder();
        if (reply instanceof CoordinatorReply.Closed closed) {
            response.setCommittedCount(closed.committedCount());
        } else if (reply instanceof CoordinatorReply.Succeeded) {
            response.setNameWasHeld(true);
        } else if (reply instanceof CoordinatorReply.OpenedBefore opened) {
            response.setOpenedBefore(opened.writerId());
        } else if (reply instanceof CoordinatorReply.Resolved resolved) {
            resolved.decided()
                    .forEach(each ->
                            response.addDecidedBuilder()
                                    .setProducerId(each.writerId())
                                    .setShare(TransactionPartTranslator.toProto(each.share())));
        }
        return response.build();
    }

    private static WriterOptions terms(OpenWriterRequest open, Optional<String> principal) {
        return new WriterOptions(
                open.getGroupId(),
                open.getName(),
                open.getReplaces(),
                open.getMemberId(),
                open.getTimeoutMs() == 0 ? USUAL_TIMEOUT_MS : open.getTimeoutMs(),
                principal,
                open.getName().isEmpty() ? 0 : open.getInstanceId());
    }

    private static CoordinatorEvent.Resolve.Question question(OpenShare open) {
        TransactionPart share = TransactionPartTranslator.toModel(open.getShare());
        return new CoordinatorEvent.Resolve.Question(
                open.getProducerId(), share.number(), share.partition(), open.getAgeMs());
    }

    private CompletableFuture<WriterResponse> decide(
            Writer writer,
            DecideTransaction request,
            List<Checked> checked,
            Optional<String> principal) {
        Optional<LogFailure> failure =
                request.hasFailure()
                        ? Optional.of(failureOf(request.getFailure()))
                        : Optional.empty();
        List<TransactionOffset> moves = new ArrayList<>();
        for (int i = 0; i < checked.size(); i++) {
            GroupPosition sent = request.getPositions(i);
            if (checked.get(i) instanceof Checked.Passed passed) {
                moves.add(
                        new TransactionOffset(
                                passed.progress(),
                                sent.getFromOffset(),
                                Math.max(sent.getFromOffset(), sent.getGapEndOffset())));
                continue;
            }
            LogFailure why = ((Checked.Refused) checked.get(i)).why();
            if (why.error().retriable()) {
                return CoordinatorAnswers.fail(why);
            }
            failure = failure.or(() -> Optional.of(why));
        }
        List<TransactionPart> shares =
                request.getSharesList().stream().map(TransactionPartTranslator::toModel).toList();
        return ask(
                new CoordinatorEvent.Transact(
                        writer.getGroupId(),
                        writer.getProducerId(),
                        request.getNumber(),
                        request.getDigest(),
                        shares,
                        moves,
                        failure,
                        principal));
    }

    private static LogFailure failureOf(Status status) {
        return StatusTranslator.fromStatus(status)
                .orElseGet(() -> LogFailure.invalidArgument("records", status.getMessage()));
    }

    private static WriterResponse describe(CoordinatorState state, DescribeWritersRequest request) {
        WriterTable writers = state.table().writers();
        String groupId = request.getGroupId();
        Optional<MetadataImage> image =
                Optional.of(state.metadata()).filter(any -> !groupId.isEmpty());
        long from = request.hasFromProducerId() ? request.getFromProducerId() : Long.MIN_VALUE;
        Stream<Long> ids;
        if (request.getProducerIdsCount() > 0) {
            ids = request.getProducerIdsList().stream().distinct().sorted();
        } else {
            ids = (groupId.isEmpty() ? writers.all().keySet() : writers.ofGroup(groupId)).stream();
        }
        Stream<WriterDescription> all =
                ids.dropWhile(id -> id < from)
                        .flatMap(id ->
                                writers
                                        .find(id)
                                        .filter(writer ->
                                                groupId.isEmpty()
                                                        || writer.terms().groupId().equals(groupId))
                                        .map(writer -> describe(id, writer, image))
                                        .stream());
        DescribeWritersResponse described =
                request.hasFromProducerId() ? WriterLists.page(all) : WriterLists.of(all);
        return WriterResponse.newBuilder().setDescribed(described).build();
    }

    private static WriterDescription describe(
            long id, WriterEntry writer, Optional<MetadataImage> image) {
        WriterDescription.Builder description = WriterDescription.newBuilder();
        writer.stage()
                .ifPresent(stage ->
                        description.setStaged(KafkaTransactionAnswers.describe(stage, image)));
        return description
                .setWriter(identity(id, writer))
                .setName(writer.terms().name())
                .setMemberId(writer.terms().memberId())
                .setTimeoutMs(writer.terms().timeoutMs())
                .setCommittedCount(writer.committedCount())
                .setClosedCause(writer.closedCause().orElse(""))
                .setUsedTimeMs(writer.usedTimeMs())
                .setUnmarkedCount(
                        writer.unmarked().size()
                                + writer.stage().map(stage -> stage.owed().size()).orElse(0))
                .build();
    }

    private static WriterResponse groupsOf(WriterTable writers, OpenShares shares) {
        WriterResponse.Builder response = WriterResponse.newBuilder();
        for (OpenShare share : shares.getSharesList()) {
            writers.find(share.getProducerId())
                    .ifPresent(
                            writer -> response.addWriters(identity(share.getProducerId(), writer)));
        }
        return response.build();
    }

    private static Writer identity(long id, WriterEntry writer) {
        return Writer.newBuilder().setGroupId(writer.terms().groupId()).setProducerId(id).build();
    }
}
