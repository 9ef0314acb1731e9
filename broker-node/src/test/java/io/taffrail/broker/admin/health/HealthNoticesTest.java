// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.logstore.journal.JournalStatus.State;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HealthNoticesTest {
    @Test
    void anUpgradeIsANoticeUntilItIsFinalized() {
        BrokerEntry old = SampleCluster.broker(1);
        int next = old.maxFeatureLevel() + 1;
        BrokerEntry upgraded =
                new BrokerEntry(
                        2,
                        1,
                        old.incarnationId(),
                        List.of(),
                        Optional.empty(),
                        List.of(),
                        1,
                        next,
                        "next",
                        0,
                        false,
                        false,
                        false,
                        false);
        MetadataImage mixed =
                SampleCluster.withBrokers(1).apply(new MetadataChange.BrokerChanged(upgraded));

        assertThat(HealthNotices.ofUpgrade(mixed).orElseThrow().getAdvice())
                .contains("brokers [1]", "cluster finalize");
        assertThat(
                        HealthNotices.ofUpgrade(
                                mixed.apply(new MetadataChange.FeatureLevelChanged(next))))
                .isEmpty();
    }

    @Test
    void aJournalThatShouldBeInUseAndIsNotIsANotice() {
        assertThat(State.values())
                .filteredOn(state -> HealthNotices.ofJournal(1, state).isPresent())
                .containsExactly(State.FULL, State.FAILED, State.KEPT);
    }
}
