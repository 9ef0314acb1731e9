// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a broker that starts without its old disk, and a controller that waits for an operator. */
@Timeout(60)
class MissingDiskTest {
    private static final String MISSING = "mount that disk";
    private static final String CLUSTER = UUID.randomUUID().toString();

    @TempDir private Path folder;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final CompletableFuture<String> death = new CompletableFuture<>();
    private volatile boolean givenUp;
    private Server controller;
    private ControllerChannels channels;
    private DataDirectory directory;
    private BrokerLifecycle session;

    private final class Controller extends ControllerServiceGrpc.ControllerServiceImplBase {
        @Override
        public StreamObserver<SessionRequest> session(StreamObserver<SessionResponse> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(SessionRequest request) {
                    if (givenUp) {
                        responses.onNext(
                                SessionResponse.newBuilder()
                                        .setTerm(1)
                                        .setBrokerEpoch(7)
                                        .setClusterId(CLUSTER)
                                        .build());
                    } else {
                        responses.onError(
                                Status.NOT_FOUND.withDescription(MISSING).asRuntimeException());
                    }
                }

                @Override
                public void onError(Throwable thrown) {}

                @Override
                public void onCompleted() {}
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
        directory = DataDirectory.open(new NioFileSystem(), folder.resolve("data"), 1);
        session =
                TestSessions.of(
                        directory,
                        channels,
                        () ->
                                new BrokerLifecycle.Health(
                                        false, false, false, false, List.of(), List.of(), Set.of()),
                        death::complete,
                        thread,
                        Duration.ofMillis(100));
    }

    @AfterEach
    void stop() throws Exception {
        session.close();
        channels.close();
        controller.shutdownNow();
        thread.shutdown();
        requireInTime(thread.awaitTermination(10, TimeUnit.SECONDS), "the threads end");
        directory.close();
    }

    private void awaitMissingDisk() throws InterruptedException {
        while (session.missingDisk().isEmpty()) { // the test has a timeout
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    @Test
    void namesTheControllersUntilOneNamesTheDisk() throws Exception {
        assertThat(session.whyUnregistered()).endsWith("1 at 127.0.0.1:" + controller.getPort());
        var _ = session.start();
        awaitMissingDisk();
        assertThat(session.whyUnregistered()).isEqualTo(MISSING);
    }

    @Test
    void joinsOnceItsOldDiskIsGivenUp() throws Exception {
        CompletableFuture<Long> registered = session.start();
        awaitMissingDisk();
        assertThat(session.missingDisk()).hasValue(MISSING);
        assertThat(registered).isNotDone();

        givenUp = true;

        assertThat(registered.get(30, TimeUnit.SECONDS)).isEqualTo(7);
        assertThat(session.missingDisk()).isEmpty();
        assertThat(death).as("the node goes on").isNotDone();
    }

    @Test
    void mayStopAtOnceWhileItWaits() throws Exception {
        var _ = session.start();
        awaitMissingDisk();

        session.leave().get(5, TimeUnit.SECONDS);
    }
}
