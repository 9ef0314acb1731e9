// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.internal.v1.DirectoryRegistration;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.ratis.BrokerCommandTranslator;
import io.taffrail.controller.service.ClusterMaintenanceTest.LocalLog;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.StreamStub;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BrokerSessionHandlerTest {
    private static final DirectoryId OLD = new DirectoryId(new UUID(1, 1));
    private static final DirectoryId NEW = new DirectoryId(new UUID(1, 2));

    private final SimulatedClock clock = new SimulatedClock();
    private final LocalLog log = new LocalLog();
    private final BrokerSessionHandler duties =
            new BrokerSessionHandler(
                    () -> "cluster",
                    log,
                    clock,
                    new BrokerLivenessTracker(Duration.ofSeconds(9), Duration.ofSeconds(1)),
                    Runnable::run,
                    Runnable::run,
                    address -> false,
                    false);

    private static RegisterBroker registration(DirectoryId directory) {
        return RegisterBroker.newBuilder()
                .setBrokerId(1)
                .setIncarnationId(DirectoryIdTranslator.toProto(UUID.randomUUID()))
                .setMinFeatureLevel(1)
                .setMaxFeatureLevel(FeatureLevel.MAX)
                .addDirectories(
                        DirectoryRegistration.newBuilder()
                                .setDirectoryId(DirectoryIdTranslator.toProto(directory)))
                .build();
    }

    /** Otherwise the log would grow for as long as the broker waits. */
    @Test
    void aBrokerThatWaitsForItsDiskIsRefusedWithoutAnEntryInTheLog() {
        assertThat(log.propose(BrokerCommandTranslator.toModel(registration(OLD)))).isCompleted();
        long epoch = log.state().image().broker(1).orElseThrow().brokerEpoch();
        assertThat(log.propose(new MetadataCommand.UnfenceBroker(1, epoch, log.term())))
                .isCompleted();
        MetadataCommand topic =
                new MetadataCommand.CreateTopic(
                        new TopicId(5, 5), "t", 0, 0, new TreeMap<>(), List.of(List.of(1)));
        assertThat(log.propose(topic)).isCompleted();
        int before = log.proposed.size();

        // The broker is refused before its stream is used.
        assertThatThrownBy(() -> duties.register(null, registration(NEW)))
                .hasMessageStartingWith("NOT_FOUND")
                .hasMessageContaining("cluster replace-disk 1")
                .hasMessageEndingWith("such as t-0");

        assertThat(duties.checks().missingDiskBrokerIds()).containsExactly(1);
        assertThat(log.proposed).hasSize(before);
    }

    /** Its process is still the registered one, which the decision would accept again (P31). */
    @Test
    void anOlderBrokerThatRanOnThroughTheMigrationIsRefused() {
        RegisterBroker older =
                registration(OLD).toBuilder()
                        .setMaxFeatureLevel(4)
                        .setSoftwareVersion("1.0.0")
                        .build();
        assertThat(log.propose(BrokerCommandTranslator.toModel(older))).isCompleted();
        assertThatThrownBy(() -> duties.register(null, older))
                .as("before the migration is committed")
                .hasMessageStartingWith("UNAVAILABLE");
        assertThat(log.propose(new MetadataCommand.Migrate())).isCompleted();

        assertThatThrownBy(() -> duties.register(null, older))
                .hasMessageStartingWith("FAILED_PRECONDITION")
                .hasMessageContaining("broker 1 still runs version 1.0.0");
    }

    @Test
    void thePreviousReleaseJoinsItsOwnClusterButNotAMigratedOne() {
        RegisterBroker previous =
                registration(OLD).toBuilder()
                        .setMaxFeatureLevel(FeatureLevel.SERVED)
                        .setSoftwareVersion("1.1.0")
                        .build();
        assertThat(
                        log.propose(
                                new MetadataCommand.FinalizeFeatureLevel(
                                        FeatureLevel.SERVED, List.of())))
                .isCompleted();
        duties.register(new BrokerSessionStream(duties, new StreamStub<>()), previous);
        assertThat(log.state().image().broker(1)).isPresent();

        log.format = FeatureLevel.MIGRATION;

        assertThatThrownBy(() -> duties.register(null, previous))
                .hasMessageStartingWith("FAILED_PRECONDITION")
                .hasMessageContaining("broker 1 still runs version 1.1.0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void silenceFencesABrokerUnlessTheControllersOwnServerIsClosed(boolean isClosed) {
        assertThat(log.propose(BrokerCommandTranslator.toModel(registration(OLD)))).isCompleted();
        long epoch = log.state().image().broker(1).orElseThrow().brokerEpoch();
        assertThat(log.propose(new MetadataCommand.UnfenceBroker(1, epoch, log.term())))
                .isCompleted();
        duties.begin();

        if (isClosed) {
            duties.onServerClosing();
        }
        for (int i = 0; i < 200; i++) {
            clock.advance(Duration.ofMillis(100));
            duties.tick();
        }

        assertThat(log.state().image().broker(1).orElseThrow().fenced()).isEqualTo(!isClosed);
    }

    /** An operator can unregister a broker as soon as its process has ended. */
    @Test
    void aBrokerThatEndsItsSessionAfterAPlannedStopIsFencedAtOnce() {
        List<Boolean> fencedAtTheEnd = new ArrayList<>();
        StreamStub<SessionResponse> responses =
                new StreamStub<>() {
                    @Override
                    public void onCompleted() {
                        fencedAtTheEnd.add(log.state().image().broker(1).orElseThrow().fenced());
                    }
                };
        BrokerSessionStream session = new BrokerSessionStream(duties, responses);
        session.onNext(SessionRequest.newBuilder().setRegister(registration(OLD)).build());
        long epoch = log.state().image().broker(1).orElseThrow().brokerEpoch();
        assertThat(log.propose(new MetadataCommand.UnfenceBroker(1, epoch, log.term())))
                .isCompleted();
        session.onNext(
                SessionRequest.newBuilder()
                        .setHeartbeat(Heartbeat.newBuilder().setShuttingDown(true))
                        .build());
        assertThat(log.state().image().broker(1).orElseThrow().fenced()).isFalse();

        session.onCompleted();

        assertThat(fencedAtTheEnd).containsExactly(true);
    }
}
