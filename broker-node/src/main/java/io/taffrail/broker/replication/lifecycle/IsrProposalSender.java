// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Context;
import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.AlterPartitionRequest;
import io.taffrail.api.internal.v1.AlterPartitionResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.PartitionProposal;
import io.taffrail.api.internal.v1.ProposalResult;
import io.taffrail.broker.replication.api.IsrProposals;
import io.taffrail.broker.replication.decide.IsrProposal;
import io.taffrail.broker.replication.decide.ProposalAnswer;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.transport.peer.GrpcFutures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the ISR changes that this broker's leaders propose to the active controller. One request
 * carries the proposals of many partitions. Only one request is in flight at a time, and later
 * proposals wait for the next one (P9). Thread-safe.
 */
public final class IsrProposalSender implements IsrProposals {
    private static final Logger LOG = LoggerFactory.getLogger(IsrProposalSender.class);
    private static final int MAX_PROPOSALS = 1_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private record Asked(IsrProposal proposal, Consumer<ProposalAnswer> answer) {}

    private final int brokerId;
    private final LongSupplier brokerEpoch;
    private final ControllerChannels channels;
    private final Queue<Asked> waiting = new ArrayDeque<>(); // guarded by this
    private boolean underWay; // guarded by this

    public IsrProposalSender(int brokerId, LongSupplier brokerEpoch, ControllerChannels channels) {
        this.brokerId = brokerId;
        this.brokerEpoch = brokerEpoch;
        this.channels = channels;
    }

    @Override
    public void propose(IsrProposal proposal, Consumer<ProposalAnswer> answer) {
        synchronized (this) {
            waiting.add(new Asked(proposal, answer));
        }
        sendNext();
    }

    private void sendNext() {
        List<Asked> batch = new ArrayList<>();
        synchronized (this) {
            if (underWay || waiting.isEmpty()) {
                return;
            }
            underWay = true;
            while (!waiting.isEmpty() && batch.size() < MAX_PROPOSALS) {
                batch.add(waiting.remove());
            }
        }
        send(batch);
    }

    /**
     * Sends outside of the caller's gRPC context. The request carries proposals of many partitions,
     * and must not end with the follower's stream whose acknowledgement happened to cause it.
     */
    private void send(List<Asked> batch) {
        Context.ROOT.run(() -> sendInRootContext(batch));
    }

    private void sendInRootContext(List<Asked> batch) {
        int controller = channels.next();
        GrpcFutures.whenDone(
                Futures.submitAsync(() -> ask(controller, batch), Runnable::run),
                response -> {
                    try {
                        answer(batch, response);
                    } finally {
                        done();
                    }
                },
                failure -> {
                    try {
                        failed(controller, failure);
                        batch.forEach(asked -> tell(asked, new ProposalAnswer.Unknown()));
                    } finally {
                        done();
                    }
                });
    }

    /**
     * Sends a request. May throw an exception or an Error, because gRPC cannot send without direct
     * memory.
     */
    private ListenableFuture<AlterPartitionResponse> ask(int controller, List<Asked> batch) {
        return ControllerServiceGrpc.newFutureStub(channels.channel(controller))
                .withDeadline(channels.deadlineAfter(TIMEOUT))
                .alterPartition(request(batch));
    }

    /**
     * Passes an answer to its leader. Never throws, so that other partitions get their answers too.
     */
    private static void tell(Asked asked, ProposalAnswer answer) {
        try {
            asked.answer.accept(answer);
        } catch (RuntimeException | Error e) {
            LOG.error("could not handle the controller's answer to {}", asked.proposal, e);
        }
    }

    /**
     * Called when a request failed. Looks for another active controller, unless this one made a
     * decision. Leaders send their proposals again later.
     */
    private void failed(int controller, Throwable failure) {
        Optional<LogFailure> said = StatusTranslator.fromException(failure);
        boolean decided = said.isPresent() && said.get().error() != LogError.NOT_CONTROLLER;
        if (!decided) {
            channels.isNotActive(controller, said);
        }
    }

    private void done() {
        synchronized (this) {
            underWay = false;
        }
        sendNext();
    }

    private AlterPartitionRequest request(List<Asked> batch) {
        AlterPartitionRequest.Builder request =
                AlterPartitionRequest.newBuilder()
                        .setBrokerId(brokerId)
                        .setBrokerEpoch(brokerEpoch.getAsLong());
        for (Asked asked : batch) {
            IsrProposal proposal = asked.proposal;
            PartitionProposal.Builder encoded =
                    PartitionProposal.newBuilder()
                            .setTopicId(TopicIdTranslator.toProto(proposal.topicId()))
                            .setPartition(proposal.partition())
                            .setLeaderEpoch(proposal.leaderEpoch())
                            .setPartitionEpoch(proposal.partitionEpoch())
                            .setRecovered(proposal.recovered());
            for (IsrProposal.Member member : proposal.isr()) {
                encoded.addIsrBuilder()
                        .setBrokerId(member.brokerId())
                        .setBrokerEpoch(member.brokerEpoch());
            }
            request.addProposals(encoded);
        }
        return request.build();
    }

    private static void answer(List<Asked> batch, AlterPartitionResponse response) {
        for (int i = 0; i < batch.size(); i++) {
            tell(
                    batch.get(i),
                    i < response.getResultsCount()
                            ? answer(response.getResults(i))
                            : new ProposalAnswer.Unknown());
        }
    }

    /**
     * Converts the controller's result. If it only shows that the leader's metadata is out of date,
     * the proposal stays open until the metadata feed answers it (P9).
     */
    private static ProposalAnswer answer(ProposalResult result) {
        if (result.hasPartitionEpoch()) {
            return new ProposalAnswer.Made(result.getPartitionEpoch());
        }
        if (!result.getIneligibleBrokerIdsList().isEmpty()) {
            return new ProposalAnswer.Refused(result.getIneligibleBrokerIdsList());
        }
        boolean late =
                switch (Status.fromCodeValue(result.getError().getCode()).getCode()) {
                    case UNAVAILABLE, ABORTED, NOT_FOUND -> true;
                    default -> false;
                };
        return late ? new ProposalAnswer.Unknown() : new ProposalAnswer.Refused(List.of());
    }
}
