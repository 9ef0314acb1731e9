// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.cluster.StandInDirectory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests when an offline directory comes back, and with which standing (P18). */
class DirectoryReturnTest {
    private History history = new History(FeatureLevel.DIRECTORY_RETURN - 1);

    private void failDisks(int... brokerIds) {
        for (int id : brokerIds) {
            history.apply(
                    new MetadataCommand.ChangeBrokerState(
                            id,
                            history.epoch(id).orElseThrow(),
                            false,
                            new TreeSet<>(),
                            new TreeSet<>(List.of(History.directory(id)))));
        }
    }

    private BrokerEntry broker(int id) {
        return history.state().image().broker(id).orElseThrow();
    }

    /** Restarts a broker, and returns the registration with which it opens its second session. */
    private MetadataCommand.RegisterBroker restart(int id) {
        history.registerAfterCleanStop(id);
        return History.registration(
                id, history.epoch(id), OptionalLong.empty(), true, broker(id).incarnationId());
    }

    /** Takes step 1 as the builds of level 2 did, and then the steps that this build finishes. */
    private void takeSteps(MetadataCommand.RegisterBroker process) {
        registerStandIn(process.brokerId());
        finishSteps(process);
    }

    private void registerStandIn(int id) {
        DirectoryId standIn = StandInDirectory.of(History.directory(id));
        MetadataCommand.DirectoryClaim empty =
                new MetadataCommand.DirectoryClaim(
                        standIn, OptionalLong.empty(), OptionalLong.empty(), false);
        assertThat(
                        history.apply(
                                        History.registration(
                                                id, empty, true, history.epoch(id), standIn.uuid()))
                                .refusal())
                .isEmpty();
    }

    private void finishSteps(MetadataCommand.RegisterBroker process) {
        Optional<MetadataCommand> step = DirectoryReturn.proceed(history.state(), process);
        while (step.isPresent()) {
            assertThat(history.apply(step.get()).refusal()).isEmpty();
            step = DirectoryReturn.proceed(history.state(), process);
        }
    }

    private void unfenceAndElect(int id) {
        history.unfence(id);
        DirectoryReturn.election(history.state().image(), broker(id)).ifPresent(history::apply);
    }

    @Test
    void aRegistrationAloneKeepsTheMarkAsOlderControllersDo() {
        history.brokers(1);
        failDisks(1);
        history.registerAfterCleanStop(1);
        assertThat(broker(1).online(History.directory(1))).isFalse();
    }

    @Test
    void onlyTheLastMemberOfTheElrIsElected() {
        history.brokers(1, 2, 3).topic(Map.of(), 1, 2, 3);
        failDisks(1, 2, 3);
        for (int id : List.of(1, 3, 2)) {
            assertThat(history.partition().leader()).isEmpty();
            takeSteps(restart(id));
            unfenceAndElect(id);
        }
        assertThat(history.partition().leader()).hasValue(2);
    }

    @Test
    void aDamagedReplicaIsNotElectedOverOthers() {
        history.brokers(1, 2).topic(Map.of(), 1, 2);
        failDisks(1, 2);
        takeSteps(restart(1));
        takeSteps(restart(2));
        history.report(2, ReplicaFault.CORRUPT);
        unfenceAndElect(2);
        assertThat(history.partition().leader()).isEmpty();
    }

    @Test
    void aReturnThatBeganBeforeAMigrationEndsAfterIt() {
        history.brokers(1).topic(Map.of(), 1);
        failDisks(1);
        MetadataCommand.RegisterBroker process = restart(1);
        registerStandIn(1);

        history.apply(new MetadataCommand.Migrate());
        finishSteps(process);
        unfenceAndElect(1);

        assertThat(broker(1).online(History.directory(1))).isTrue();
        assertThat(history.partition().leader()).hasValue(1);
    }

    @Test
    void aDirectoryWithAFaultyLastCopyReturnsAfterAMigration() {
        history.brokers(1).topic(Map.of(), 1);
        history.report(1, ReplicaFault.CORRUPT);
        failDisks(1);

        history.apply(new MetadataCommand.Migrate());
        history.registerAfterCleanStop(1);
        history.unfence(1);
        assertThat(history.partition().leader()).hasValue(1);
    }

    @Test
    void withoutFsyncsAFailedDiskLeadsOnlyAsTheLastMember() {
        history = new History().brokers(1, 2).topic(Map.of("flush", "os"), 1, 2);
        failDisks(1, 2);
        for (int id : List.of(1, 2)) {
            history.registerAfterCleanStop(id);
            history.unfence(id);
        }
        assertThat(history.partition().leader()).hasValue(2);
    }
}
