// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import com.google.protobuf.Message;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.AllocateProducerIdsRequest;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.internal.v1.AlterPartitionRequest;
import io.taffrail.api.internal.v1.AlterPartitionResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.DescribeControllersRequest;
import io.taffrail.api.internal.v1.DescribeControllersResponse;
import io.taffrail.api.internal.v1.PlanAssignmentsRequest;
import io.taffrail.api.internal.v1.PlanAssignmentsResponse;
import io.taffrail.api.internal.v1.ProposalResult;
import io.taffrail.api.internal.v1.ReportReplicaRequest;
import io.taffrail.api.internal.v1.ReportReplicaResponse;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.controller.decide.CommandReply;
import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.ratis.PartitionCommandTranslator;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataVersion;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements the gRPC service that brokers call on the active controller. It decodes requests,
 * proposes commands and encodes the results.
 */
final class ControllerGrpcService extends ControllerServiceGrpc.ControllerServiceImplBase {
    /** Number of ids in one block. A broker asks for another block once in a thousand producers. */
    static final int PRODUCER_IDS = 1000;

    private final CommandProposer proposer;
    private final ReplicaAdmission admission;
    private final AdminChangeResponses answers;
    private final AssignmentPlans plans;
    private final BrokerSessionHandler sessions;
    private final TopicRequests topicRequests;
    private final Supplier<DescribeQuorumResponse> quorum;
    private final SoftwareSurvey survey;
    private final Clock clock;

    ControllerGrpcService(
            CommandProposer proposer,
            ReplicaAdmission admission,
            AdminChangeResponses answers,
            AssignmentPlans plans,
            BrokerSessionHandler sessions,
            TopicRequests topicRequests,
            Supplier<DescribeQuorumResponse> quorum,
            SoftwareSurvey survey,
            Clock clock) {
        this.proposer = proposer;
        this.admission = admission;
        this.answers = answers;
        this.plans = plans;
        this.sessions = sessions;
        this.topicRequests = topicRequests;
        this.quorum = quorum;
        this.survey = survey;
        this.clock = clock;
    }

    @Override
    public StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> responses) {
        return new BrokerSessionStream(
                sessions, (ServerCallStreamObserver<SessionResponse>) responses);
    }

    @Override
    public void alterPartition(
            AlterPartitionRequest request, StreamObserver<AlterPartitionResponse> responses) {
        sessions.run(() ->
                answer(
                        responses,
                        () ->
                                propose(
                                        PartitionCommandTranslator.toModel(
                                                request,
                                                sessions.cutOffFrom(request.getBrokerId()))),
                        applied -> results((CommandReply.Proposed) applied.decision().reply())));
    }

    private static AlterPartitionResponse results(CommandReply.Proposed reply) {
        AlterPartitionResponse.Builder response = AlterPartitionResponse.newBuilder();
        for (CommandReply.ProposalOutcome outcome : reply.outcomes()) {
            ProposalResult.Builder result =
                    ProposalResult.newBuilder().addAllIneligibleBrokerIds(outcome.ineligible());
            outcome.partitionEpoch().ifPresent(result::setPartitionEpoch);
            outcome.refusal().map(StatusTranslator::toStatus).ifPresent(result::setError);
            response.addResults(result);
        }
        return response.build();
    }

    @Override
    public void reportReplica(
            ReportReplicaRequest request, StreamObserver<ReportReplicaResponse> responses) {
        answer(
                responses,
                () -> propose(PartitionCommandTranslator.toModel(request)),
                applied ->
                        ReportReplicaResponse.newBuilder()
                                .setMayDrop(
                                        ((CommandReply.Reported) applied.decision().reply())
                                                .mayDrop())
                                .build());
    }

    @Override
    public void administer(
            AdministerRequest request, StreamObserver<AdministerResponse> responses) {
        if (request.hasFinalizeFeatureLevel()) {
            answer(
                    responses,
                    () -> finalizeFeatureLevel(TopicRequests.validateOnly(request)),
                    applied -> answers.of(request, applied));
        } else if (request.hasReplaceDisk()) {
            sessions.run( // its thread knows the sessions
                    () -> {
                        int brokerId = request.getReplaceDisk().getNodeId();
                        administer(request, () -> sessions.requireGone(brokerId), responses);
                    });
        } else if (request.hasCreateTopic()) {
            administer(
                    request,
                    () ->
                            sessions.defaults()
                                    .requireUndisputed(request.getCreateTopic(), proposer.state()),
                    responses);
        } else {
            administer(request, () -> {}, responses);
        }
    }

    private void administer(
            AdministerRequest request,
            Runnable check,
            StreamObserver<AdministerResponse> responses) {
        boolean dryRun = TopicRequests.validateOnly(request);
        answer(
                responses,
                () -> {
                    check.run();
                    MetadataCommand command =
                            topicRequests.command(request, proposer.state().image());
                    return dryRun ? decideOnly(command) : propose(command);
                },
                applied -> answers.of(request, applied));
    }

    /** Raises the feature level to the highest one of this software. */
    private CompletableFuture<AppliedCommand> finalizeFeatureLevel(boolean dryRun) {
        requireActive();
        return survey.ask()
                .thenCompose(controllers -> {
                    MetadataCommand command =
                            new MetadataCommand.FinalizeFeatureLevel(FeatureLevel.MAX, controllers);
                    // Older nodes come first, because they send no defaults.
                    CompletableFuture<AppliedCommand> checked = decideOnly(command);
                    sessions.defaults().requireSameAsController(proposer.state());
                    return dryRun ? checked : propose(command);
                });
    }

    /** Decides a command as if it were the next entry, but does not apply it. */
    private CompletableFuture<AppliedCommand> decideOnly(MetadataCommand command) {
        requireActive();
        admission.requireRoom(command);
        ControllerState state = proposer.state();
        MetadataVersion next =
                new MetadataVersion(proposer.term(), state.image().version().index() + 1);
        CommandResult decision = state.decide(command, next, clock.wallMs());
        return CompletableFuture.completedFuture(
                accepted(new AppliedCommand(next, decision, state.after(decision, next))));
    }

    @Override
    public void planAssignments(
            PlanAssignmentsRequest request, StreamObserver<PlanAssignmentsResponse> responses) {
        answer(
                responses,
                () -> {
                    requireActive();
                    return plans.plan(request, () -> proposer.state().image());
                },
                plan -> PlanAssignmentsResponse.newBuilder().setPlan(plan).build());
    }

    @Override
    public void allocateProducerIds(
            AllocateProducerIdsRequest request,
            StreamObserver<AllocateProducerIdsResponse> responses) {
        int count = request.getEmptyBlock() ? 0 : PRODUCER_IDS;
        answer(
                responses,
                () -> propose(new MetadataCommand.AllocateProducerIds(count)),
                applied -> {
                    CommandReply.ProducerIds ids =
                            (CommandReply.ProducerIds) applied.decision().reply();
                    return AllocateProducerIdsResponse.newBuilder()
                            .setFirstProducerId(ids.first())
                            .setCount(ids.count())
                            .build();
                });
    }

    @Override
    public void describeControllers(
            DescribeControllersRequest request,
            StreamObserver<DescribeControllersResponse> responses) {
        answer(
                responses,
                () -> {
                    requireActive();
                    return CompletableFuture.completedFuture(quorum.get());
                },
                described -> DescribeControllersResponse.newBuilder().setQuorum(described).build());
    }

    private void requireActive() {
        if (!proposer.active()) {
            throw ControllerCallErrors.notController(proposer);
        }
    }

    private CompletableFuture<AppliedCommand> propose(MetadataCommand command) {
        requireActive();
        return admission.propose(command).thenApply(ControllerGrpcService::accepted);
    }

    private static AppliedCommand accepted(AppliedCommand applied) {
        applied.decision()
                .refusal()
                .ifPresent(refusal -> {
                    throw StatusTranslator.toException(refusal);
                });
        return applied;
    }

    private interface Work<T> {
        CompletableFuture<T> begin();
    }

    private <T, R extends Message> void answer(
            StreamObserver<R> responses, Work<T> work, Function<T, R> encode) {
        CompletableFuture<T> future;
        try {
            future = work.begin();
        } catch (StatusRuntimeException e) {
            responses.onError(e);
            return;
        } catch (IllegalArgumentException e) {
            responses.onError(ControllerCallErrors.malformed(e));
            return;
        }
        var _ =
                future.thenApply(encode)
                        .whenComplete((response, thrown) -> {
                            if (thrown == null) {
                                responses.onNext(response);
                                responses.onCompleted();
                            } else {
                                responses.onError(ControllerCallErrors.proposal(thrown, proposer));
                            }
                        });
    }
}
