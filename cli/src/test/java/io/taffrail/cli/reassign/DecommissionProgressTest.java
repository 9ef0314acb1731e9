// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.DecommissionStatus;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DecommissionProgressTest {
    private final DecommissionProgress progress = new DecommissionProgress();

    private void look(int left, int stuck) {
        progress.update(
                new DecommissionStatus(
                        new BrokerSummary(
                                3,
                                1,
                                "a:1",
                                "",
                                BrokerSummary.State.ACTIVE,
                                false,
                                true,
                                0,
                                false,
                                "",
                                ""),
                        left,
                        OptionalLong.of(2_000_000),
                        IntStream.range(0, stuck).mapToObj(n -> PartitionRef.of("t", n)).toList(),
                        Optional.empty()));
    }

    @Test
    void countsFromWhatWasThereAtFirst() {
        look(10, 0);
        look(4, 1);

        assertThat(progress.text())
                .isEqualTo(
                        "[##################............]  60%, 6 of 10 replicas moved, 2.0 MB to"
                                + " copy, cannot move: 1");
    }

    @Test
    void isStuckOnlyAfterAWhileWithoutHope() {
        look(2, 2);
        assertThat(progress.isStuck()).isFalse();
        for (int n = 0; n < 20; n++) {
            look(2, 2);
        }
        assertThat(progress.isStuck()).isTrue();
        assertThat(progress.sentence(3, Optional.of(false))).contains("t-0, t-1");

        look(2, 1);

        assertThat(progress.isStuck()).isFalse();
    }

    @Test
    void namesOnlySomeOfManyThatAreStuck() {
        for (int n = 0; n < 20; n++) {
            look(9, 9);
        }
        assertThat(progress.sentence(3, Optional.of(false)))
                .contains("t-4, …")
                .doesNotContain("t-5");
    }

    @Test
    void namesTheVoteOfAnEmptyBrokerThatIsAController() {
        look(0, 0);

        assertThat(progress.sentence(3, Optional.of(true)))
                .contains("node 3 is a controller", "remove-controller 3", "unregister 3");
        assertThat(progress.sentence(3, Optional.of(false)))
                .isEqualTo("broker 3 is empty: stop it, then run 'taffrail broker unregister 3'");
    }

    @Test
    void isStuckWithMorePartitionsThanTheClusterReports() {
        for (int n = 0; n < 20; n++) {
            look(1_500, 1_000);
        }
        assertThat(progress.isStuck()).isTrue();
    }

    @Test
    void failsIfAnotherOperatorCancels() {
        look(2, 0);
        progress.brokerStays(true);
        assertThat(progress.hasFailed()).isFalse();
        for (int n = 0; n < 3; n++) {
            progress.brokerStays(true);
        }
        assertThat(progress.hasFailed()).isTrue();
        assertThat(progress.sentence(3, Optional.of(false))).contains("was cancelled");
    }

    @Test
    void doesNotAskToStopADeadBroker() {
        progress.update(
                new DecommissionStatus(
                        dead(), 0, OptionalLong.empty(), List.of(), Optional.empty()));

        assertThat(progress.sentence(3, Optional.of(false)))
                .isEqualTo("broker 3 is empty and down: run 'taffrail broker unregister 3'");
        assertThat(progress.sentence(3, Optional.of(true)))
                .contains("remove-controller 3")
                .doesNotContain("stop");
        assertThat(progress.sentence(3, Optional.empty()))
                .contains("cluster describe")
                .doesNotContain("stop");
    }

    @Test
    void namesTheDiskThatIsShort() {
        String shortage = "the disk of broker 1 has room for 1.0 MB of 2.0 MB";
        for (int n = 0; n < 20; n++) {
            progress.update(
                    new DecommissionStatus(
                            dead(),
                            1,
                            OptionalLong.empty(),
                            List.of(PartitionRef.of("t", 0)),
                            Optional.of(shortage)));
            assertThat(progress.sentence(3, Optional.of(false)))
                    .contains(shortage)
                    .doesNotContain("too few");
        }
        assertThat(progress.hasFailed()).isTrue();
    }

    private static BrokerSummary dead() {
        return new BrokerSummary(
                3, 1, "a:1", "", BrokerSummary.State.FENCED, false, true, 0, false, "", "");
    }
}
