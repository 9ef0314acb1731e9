// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import static io.taffrail.testsupport.EnvironmentFailure.receivedInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.AlterPartitionRequest;
import io.taffrail.api.internal.v1.AlterPartitionResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.ProposalResult;
import io.taffrail.broker.replication.decide.IsrProposal;
import io.taffrail.broker.replication.decide.ProposalAnswer;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class IsrProposalSenderTest {
    private final BlockingQueue<StreamObserver<AlterPartitionResponse>> requests =
            new LinkedBlockingQueue<>();
    private final BlockingQueue<ProposalAnswer> answers = new LinkedBlockingQueue<>();
    private Server controller;
    private ControllerChannels channels;
    private IsrProposalSender sender;

    private final class Controller extends ControllerServiceGrpc.ControllerServiceImplBase {
        @Override
        public void alterPartition(
                AlterPartitionRequest request, StreamObserver<AlterPartitionResponse> answer) {
            requests.add(answer);
        }
    }

    @BeforeEach
    void start() throws IOException {
        controller =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .addService(new Controller())
                        .build()
                        .start();
        channels =
                new ControllerChannels(
                        Map.of(1, new HostPort("127.0.0.1", controller.getPort())),
                        new NettyChannelFactory());
        sender = new IsrProposalSender(1, () -> 1, channels);
    }

    @AfterEach
    void stop() {
        channels.close();
        controller.shutdownNow();
    }

    /**
     * A follower's acknowledgement causes the request, which also carries the proposals of other
     * partitions.
     */
    @Test
    void aProposalOutlivesTheCallThatCausedIt() throws InterruptedException {
        Context.CancellableContext call = Context.current().withCancellation();
        call.run(() -> sender.propose(proposal(1), answers::add));
        StreamObserver<AlterPartitionResponse> first =
                receivedInTime(requests.poll(30, TimeUnit.SECONDS), "a message");
        call.run(() -> sender.propose(proposal(2), answers::add));
        call.cancel(null);
        accept(first);
        accept(receivedInTime(requests.poll(30, TimeUnit.SECONDS), "a message"));
    }

    /** gRPC throws an Error if it has no direct memory for a request. */
    @Test
    void anErrorIsNotTheEndOfAllProposals() throws InterruptedException {
        AtomicBoolean failing = new AtomicBoolean(true);
        sender =
                new IsrProposalSender(
                        1,
                        () -> {
                            if (failing.getAndSet(false)) {
                                throw new OutOfMemoryError("Cannot reserve direct buffer memory");
                            }
                            return 1;
                        },
                        channels);
        sender.propose(proposal(1), answers::add);
        assertThat(receivedInTime(answers.poll(30, TimeUnit.SECONDS), "a message"))
                .isEqualTo(new ProposalAnswer.Unknown());
        sender.propose(proposal(2), answers::add);
        accept(receivedInTime(requests.poll(30, TimeUnit.SECONDS), "a message"));
    }

    private void accept(StreamObserver<AlterPartitionResponse> request)
            throws InterruptedException {
        request.onNext(
                AlterPartitionResponse.newBuilder()
                        .addResults(ProposalResult.newBuilder().setPartitionEpoch(7))
                        .build());
        request.onCompleted();
        assertThat(receivedInTime(answers.poll(30, TimeUnit.SECONDS), "a message"))
                .isEqualTo(new ProposalAnswer.Made(7));
    }

    private static IsrProposal proposal(int partition) {
        return new IsrProposal(new TopicId(1, 2), partition, 3, 6, List.of(), false);
    }
}
