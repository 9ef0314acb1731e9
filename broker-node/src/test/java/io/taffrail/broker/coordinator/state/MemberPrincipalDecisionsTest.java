// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.decide.GroupDriver.Connection;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that member ids and grants belong to a principal (G17). */
class MemberPrincipalDecisionsTest {
    private static final Optional<String> OWN = Optional.of("cert:a");
    private static final Optional<String> OTHER = Optional.of("cert:b");

    private final GroupDriver group = new GroupDriver();
    private final PartitionId orders = new PartitionId(group.topic("orders", 1), 0);

    private Connection join(
            String id, Optional<String> principal, List<GroupPartitionPosition> owned) {
        return group.join(id, GroupDriver.terms(principal, GroupStart.EARLIEST, "orders"), owned);
    }

    private void assertIsBound(String id, Connection owner) {
        assertThat(join(id, OTHER, owner.list()).endedBecause.map(LogFailure::error))
                .contains(LogError.MEMBER_EXISTS);
        assertThat(group.commit(owner.progress(orders, 9), OTHER).map(LogFailure::error))
                .contains(LogError.GRANT_LOST);
        assertThat(group.commit(owner.progress(orders, 5), OWN)).isEmpty();
        assertThat(group.position(orders).offset()).isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"~generated", "named"})
    void aMemberIsBoundWhileItIsConnectedDisconnectedOrMissing(String id) {
        Connection owner = join(id, OWN, List.of());
        assertIsBound(id, owner);
        group.disconnect(owner);
        assertIsBound(id, owner);
        group.failOver();
        assertIsBound(id, owner);
        assertThat(join(id, OWN, owner.list()).joined).contains(id);
    }

    @Test
    void aMemberMovesBetweenBrokersThatNameItsPrincipalAndOthers() {
        Connection first = join("~m", Optional.empty(), List.of());
        assertThat(group.commit(first.progress(orders, 1), OWN)).isEmpty();
        assertIsBound("~m", join("~m", OWN, first.list()));
        assertThat(group.commit(first.progress(orders, 6), Optional.empty())).isEmpty();
        assertThat(join("~m", Optional.empty(), first.list()).joined).isPresent();
    }
}
