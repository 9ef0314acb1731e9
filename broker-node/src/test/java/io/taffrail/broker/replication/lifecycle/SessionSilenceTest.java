// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.SimulatedProcess;
import io.taffrail.testsupport.SimulatedScheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests on virtual time when a broker leaves a controller that does not answer (P6). */
class SessionSilenceTest {
    private static final BrokerLifecycle.Health READY =
            new BrokerLifecycle.Health(true, false, false, false, List.of(), List.of(), Set.of());
    private static final SessionResponse STILL_FENCED =
            SessionResponse.newBuilder()
                    .setClusterId("c")
                    .setTerm(1)
                    .setBrokerEpoch(1)
                    .setFenced(true)
                    .build();

    private final SimulatedScheduler scheduler = new SimulatedScheduler(1);
    private int sessions;
    @TempDir private Path folder;

    /** Controller that answers each message after a delay. */
    private final class SlowController extends ManagedChannel {
        private final Duration delay;

        SlowController(Duration delay) {
            this.delay = delay;
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            sessions++;
            return new ClientCall<>() {
                private Listener<R> broker;

                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    broker = listener;
                }

                @Override
                public void sendMessage(Q message) {
                    R answer = method.parseResponse(STILL_FENCED.toByteString().newInput());
                    scheduler.after(delay, () -> broker.onMessage(answer));
                }

                @Override
                public void request(int count) {}

                @Override
                public void cancel(String why, Throwable cause) {}

                @Override
                public void halfClose() {}
            };
        }

        @Override
        public ConnectivityState getState(boolean connect) {
            return ConnectivityState.READY;
        }

        @Override
        public String authority() {
            return "controller";
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return true;
        }
    }

    private int sessionsInHalfAMinute(Duration delay) throws Exception {
        ScheduledExecutorService executor =
                new SimulatedProcess(
                                scheduler,
                                "broker",
                                thrown -> {
                                    throw new AssertionError(thrown);
                                })
                        .executor("session");
        try (DataDirectory directory =
                        DataDirectory.open(new NioFileSystem(), folder.resolve("data"), 1);
                BrokerLifecycle session =
                        TestSessions.of(
                                directory,
                                new ControllerChannels(
                                        Map.of(1, new HostPort("controller", 1)),
                                        address -> new SlowController(delay)),
                                () -> READY,
                                executor,
                                Duration.ofMillis(500))) {
            var _ = session.start();
            scheduler.runFor(Duration.ofSeconds(30));
        }
        return sessions;
    }

    /** A fenced broker nearly always has a heartbeat on its way, and must keep one session. */
    @Test
    void aBrokerOnProbationStaysWithAControllerThatAnswersSlowly() throws Exception {
        assertThat(sessionsInHalfAMinute(Duration.ofMillis(200))).isEqualTo(1);
    }

    @Test
    void aBrokerLeavesAControllerThatMissesThreeHeartbeats() throws Exception {
        assertThat(sessionsInHalfAMinute(Duration.ofMillis(2_100))).isGreaterThan(10);
    }
}
