// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import static io.taffrail.testsupport.EnvironmentFailure.receivedInTime;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.ReplicaTranslator;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.ReportReplicaRequest;
import io.taffrail.api.internal.v1.ReportReplicaResponse;
import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.testsupport.SimulatedClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
class FaultReporterTest {
    private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private Server controller;
    private ControllerChannels channels;
    private FaultReporter reporter;

    /** Report that the controller has received, and not answered yet. */
    private record Call(
            ReportReplicaRequest request, StreamObserver<ReportReplicaResponse> answer) {
        ReplicaFault fault() {
            return ReplicaTranslator.toModel(request.getFault());
        }

        void succeed() {
            answer.onNext(ReportReplicaResponse.getDefaultInstance());
            answer.onCompleted();
        }
    }

    private final class Controller extends ControllerServiceGrpc.ControllerServiceImplBase {
        @Override
        public void reportReplica(
                ReportReplicaRequest request, StreamObserver<ReportReplicaResponse> answer) {
            calls.add(new Call(request, answer));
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
        reporter = new FaultReporter(1, channels, timer, Clock.SYSTEM);
    }

    @AfterEach
    void stop() {
        timer.shutdownNow();
        channels.close();
        controller.shutdownNow();
    }

    private void report(ReplicaFault fault) {
        reporter.reported(
                new ReplicaFaults.Report(
                        new TopicPartition("orders", new TopicId(1, 2), 0),
                        3,
                        fault,
                        OptionalInt.of(3),
                        7));
    }

    private Call next() throws InterruptedException {
        return receivedInTime(calls.poll(30, TimeUnit.SECONDS), "a report");
    }

    @Test
    void aReportIsMadeUntilAControllerHasIt() throws InterruptedException {
        report(ReplicaFault.CORRUPT);
        next().answer().onError(Status.UNAVAILABLE.asRuntimeException());
        assertThat(reporter.allReported()).isFalse();
        Call again = next();
        assertThat(again.fault()).isEqualTo(ReplicaFault.CORRUPT);
        again.succeed();
        awaitAllReported();
    }

    /** gRPC throws an Error if it has no direct memory for a request. */
    @Test
    void aReportThatMetAnErrorIsMadeAgain() throws InterruptedException {
        ControllerChannels failing =
                new ControllerChannels(
                        Map.of(1, new HostPort("127.0.0.1", controller.getPort())),
                        address -> new FailingAtFirst(new NettyChannelFactory().open(address)));
        try {
            reporter = new FaultReporter(1, failing, timer, Clock.SYSTEM);
            report(ReplicaFault.CORRUPT);
            next().succeed();
            awaitAllReported();
        } finally {
            failing.close();
        }
    }

    private static final class FailingAtFirst extends ManagedChannel {
        private final ManagedChannel channel;
        private final AtomicInteger left = new AtomicInteger(2);

        FailingAtFirst(ManagedChannel channel) {
            this.channel = channel;
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            if (left.getAndDecrement() > 0) {
                throw new OutOfMemoryError("Cannot reserve direct buffer memory");
            }
            return channel.newCall(method, options);
        }

        @Override
        public String authority() {
            return channel.authority();
        }

        @Override
        public ConnectivityState getState(boolean connect) {
            return channel.getState(connect);
        }

        @Override
        public ManagedChannel shutdown() {
            return channel.shutdown();
        }

        @Override
        public ManagedChannel shutdownNow() {
            return channel.shutdownNow();
        }

        @Override
        public boolean isShutdown() {
            return channel.isShutdown();
        }

        @Override
        public boolean isTerminated() {
            return channel.isTerminated();
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
            return channel.awaitTermination(timeout, unit);
        }
    }

    /** P19: otherwise a withdrawn report would be recorded again. */
    @Test
    void aReportIsNotMadeAgainOnceANewerOneIsThere() throws InterruptedException {
        report(ReplicaFault.CORRUPT);
        Call older = next();
        report(ReplicaFault.NONE);
        Call newer = next();
        assertThat(newer.fault()).isEqualTo(ReplicaFault.NONE);
        newer.succeed();
        older.answer().onError(Status.UNAVAILABLE.asRuntimeException());
        awaitAllReported();
    }

    /** The call of a client or follower that meets a fault may end before the report arrives. */
    @Test
    void aReportOutlivesTheCallThatCausedIt() throws InterruptedException {
        Context.CancellableContext call = Context.current().withCancellation();
        call.run(() -> report(ReplicaFault.CORRUPT));
        Call report = next();
        call.cancel(null);
        report.succeed();
        awaitAllReported();
    }

    /** P17: the replica forgets its suspicion then. */
    @Test
    void onlyAnAcceptedReportIsConfirmed() throws InterruptedException {
        List<String> accepted = new CopyOnWriteArrayList<>();
        ReplicaFaults.Report suspect =
                new ReplicaFaults.Report(
                        new TopicPartition("orders", new TopicId(1, 2), 0),
                        1,
                        ReplicaFault.SUSPECT,
                        OptionalInt.empty(),
                        0);

        reporter.reported(suspect, () -> accepted.add("first"));
        next().answer().onError(Status.FAILED_PRECONDITION.asRuntimeException());
        awaitAllReported();
        reporter.reported(suspect, () -> accepted.add("second"));
        next().succeed();
        awaitAllReported();

        assertThat(accepted).containsExactly("second");
    }

    @Test
    void theOperatorSeesRepairedDamageForADay() {
        SimulatedClock clock = new SimulatedClock();
        reporter = new FaultReporter(1, channels, timer, clock);
        report(ReplicaFault.SUSPECT);
        assertThat(reporter.recentDamage().notice()).isEmpty();

        report(ReplicaFault.CORRUPT);
        report(ReplicaFault.CORRUPT);
        report(ReplicaFault.NONE);
        clock.advance(Duration.ofHours(23));
        assertThat(reporter.recentDamage().notice().orElseThrow().getSummary())
                .startsWith("broker 1 has found 1 of its replicas damaged");
        clock.advance(Duration.ofHours(1));
        assertThat(reporter.recentDamage().replicas()).isZero();
    }

    @Test
    void aFullDiskIsLoggedOnceForAllThatMeetIt() {
        List<String> lines =
                logged(() -> {
                    for (int partition = 0; partition < 5; partition++) {
                        reporter.directoryFull(
                                new TopicPartition("orders", new TopicId(1, 2), partition),
                                "no room");
                    }
                });
        assertThat(lines).singleElement().asString().endsWith("no room");
    }

    @Test
    void aReplicaThatIsWholeAgainIsCalledThat() {
        assertThat(logged(() -> report(ReplicaFault.NONE)))
                .singleElement()
                .asString()
                .contains("is whole")
                .doesNotContain("NONE");
    }

    private static List<String> logged(Runnable action) {
        Logger logger = (Logger) LoggerFactory.getLogger(FaultReporter.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        Level level = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
        try {
            action.run();
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(level);
        }
        return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private void awaitAllReported() throws InterruptedException {
        while (!reporter.allReported()) {
            assertThat(calls.poll(10, TimeUnit.MILLISECONDS)).as("one more report").isNull();
        }
    }
}
