// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import static io.taffrail.testsupport.EnvironmentFailure.receivedInTime;
import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.HostPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class BrokerLifecycleTest {
    private static final BrokerLifecycle.Health HEALTH =
            new BrokerLifecycle.Health(false, false, false, false, List.of(), List.of(), Set.of());

    private final BlockingQueue<SessionRequest> heartbeats = new LinkedBlockingQueue<>();
    private final BlockingQueue<StreamObserver<SessionResponse>> ended =
            new LinkedBlockingQueue<>();
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private volatile long brokerEpoch = 1;
    private volatile Status refusal = Status.OK;
    private Server controller;
    private ControllerChannels channels;
    @TempDir Path folder;

    private final class Controller extends ControllerServiceGrpc.ControllerServiceImplBase {
        @Override
        public StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> answers) {
            return new StreamObserver<>() {
                @Override
                public void onNext(SessionRequest request) {
                    if (!refusal.isOk()) {
                        answers.onError(refusal.asException());
                        return;
                    }
                    if (request.hasHeartbeat()) {
                        heartbeats.add(request);
                    }
                    answers.onNext(
                            SessionResponse.newBuilder()
                                    .setClusterId("c")
                                    .setTerm(1)
                                    .setBrokerEpoch(brokerEpoch)
                                    .setFenced(true)
                                    .build());
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    ended.add(answers);
                }
            };
        }
    }

    @BeforeEach
    void start() throws Exception {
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
    }

    @AfterEach
    void stop() {
        channels.close();
        controller.shutdownNow();
        executor.shutdownNow();
    }

    /** P11: under its old epoch it would count as alive, and no leader would let it follow. */
    @Test
    void endsIfItWasUnregisteredWhileItRanAndHasAnotherRegistrationNow() throws Exception {
        CompletableFuture<String> death = new CompletableFuture<>();
        try (DataDirectory directory =
                        DataDirectory.open(new NioFileSystem(), folder.resolve("data"), 1);
                BrokerLifecycle session =
                        TestSessions.of(
                                directory,
                                channels,
                                () -> HEALTH,
                                death::complete,
                                executor,
                                Duration.ofMillis(10))) {
            assertThat(session.start().get(30, TimeUnit.SECONDS)).isEqualTo(1);

            brokerEpoch = 9;

            assertThat(death.get(30, TimeUnit.SECONDS)).contains("taffrail broker unregister 1");
            assertThat(directory.brokerEpoch()).hasValue(1);
        }
    }

    /** The words are those of the first release, whose refusal is the shortest. */
    @Test
    void anOlderClusterMeansAMigrationUnlessThisNodeHasHadOne() throws Exception {
        refusal =
                Status.FAILED_PRECONDITION.withDescription(
                        "the cluster is at feature level 1, broker 1 supports 5 to 6");
        try (DataDirectory directory =
                DataDirectory.open(new NioFileSystem(), folder.resolve("data"), 1)) {
            assertThat(causeOfDeath(directory)).contains("stop all nodes");

            directory.joinCluster("c");

            assertThat(causeOfDeath(directory))
                    .contains("rolled back")
                    .doesNotContain("stop all nodes");
        }
    }

    private String causeOfDeath(DataDirectory directory) throws Exception {
        CompletableFuture<String> death = new CompletableFuture<>();
        try (BrokerLifecycle session =
                TestSessions.of(
                        directory,
                        channels,
                        () -> HEALTH,
                        death::complete,
                        executor,
                        Duration.ofMillis(10))) {
            var _ = session.start();
            return death.get(30, TimeUnit.SECONDS);
        }
    }

    /** Without heartbeats the broker is fenced, and would stay so until it is restarted. */
    @Test
    void goesOnAfterAHeartbeatThatFailed() throws Exception {
        AtomicInteger failures = new AtomicInteger(3);
        try (DataDirectory directory =
                        DataDirectory.open(new NioFileSystem(), folder.resolve("data"), 1);
                BrokerLifecycle session =
                        TestSessions.of(
                                directory,
                                channels,
                                () -> {
                                    if (failures.getAndDecrement() > 0) {
                                        throw new OutOfMemoryError("of the test");
                                    }
                                    return HEALTH;
                                },
                                executor,
                                Duration.ofMillis(10))) {
            session.start().get(30, TimeUnit.SECONDS);
            requireInTime(
                    heartbeats.poll(30, TimeUnit.SECONDS) != null, "a message of the session");
            assertThat(failures).hasNegativeValue();

            assertWaitsUntilTheControllerHasEndedTheSession(session);
        }
    }

    /** Otherwise an operator could not unregister the broker yet when its process has ended. */
    private void assertWaitsUntilTheControllerHasEndedTheSession(BrokerLifecycle session)
            throws Exception {
        CompletableFuture<Void> end = session.end();
        StreamObserver<SessionResponse> answers =
                receivedInTime(ended.poll(30, TimeUnit.SECONDS), "a message of the session");
        assertThat(end).isNotDone();
        answers.onCompleted();
        end.get(30, TimeUnit.SECONDS);
    }
}
