// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.internal.v1.DirectoryRegistration;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.service.ClusterMaintenanceTest.LocalLog;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.StreamStub;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a controller does not count silence that it has caused itself. */
class SessionDutiesStallTest {
    private final LocalLog log = new LocalLog();
    private final SimulatedClock clock = new SimulatedClock();
    private final BrokerSessionHandler duties =
            new BrokerSessionHandler(
                    () -> "cluster",
                    log,
                    clock,
                    new BrokerLivenessTracker(Duration.ofSeconds(3), Duration.ofMillis(500)),
                    Runnable::run,
                    Runnable::run,
                    address -> false,
                    false);
    private final SessionRequest registration =
            SessionRequest.newBuilder()
                    .setRegister(
                            RegisterBroker.newBuilder()
                                    .setBrokerId(1)
                                    .setIncarnationId(DirectoryIdTranslator.toProto(new UUID(2, 2)))
                                    .setMinFeatureLevel(1)
                                    .setMaxFeatureLevel(FeatureLevel.MAX)
                                    .addDirectories(
                                            DirectoryRegistration.newBuilder()
                                                    .setDirectoryId(
                                                            DirectoryIdTranslator.toProto(
                                                                    new UUID(1, 1)))))
                    .build();
    private final BrokerSessionStream session = new BrokerSessionStream(duties, new StreamStub<>());

    @BeforeEach
    void join() {
        session.onNext(registration);
        long epoch = log.state().image().broker(1).orElseThrow().brokerEpoch();
        assertThat(log.propose(new MetadataCommand.UnfenceBroker(1, epoch, log.term())))
                .isCompleted();
    }

    private boolean isFencedAfterTenSeconds(Runnable beforeEachTick) {
        for (int i = 0; i < 200; i++) {
            clock.advance(Duration.ofMillis(50));
            beforeEachTick.run();
            duties.tick();
        }
        return log.proposed.stream().anyMatch(MetadataCommand.FenceBroker.class::isInstance);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void p6ABrokerThatWaitsForTheControllersDiskIsNotSilent(boolean reconnects) {
        log.disk = new CompletableFuture<>();
        if (reconnects) {
            new BrokerSessionStream(duties, new StreamStub<>()).onNext(registration);
        } else {
            session.onNext(
                    SessionRequest.newBuilder()
                            .setHeartbeat(Heartbeat.newBuilder().setReadOnly(true))
                            .build());
        }

        assertThat(isFencedAfterTenSeconds(() -> {})).isFalse();
        log.disk.complete(null);
        assertThat(isFencedAfterTenSeconds(() -> {})).isTrue();
    }

    @Test
    void p6SilenceDoesNotCountWhileTheControllersServerIsStalled() {
        assertThat(isFencedAfterTenSeconds(duties::excuseAll)).isFalse();
        assertThat(isFencedAfterTenSeconds(() -> {})).isTrue();
    }
}
