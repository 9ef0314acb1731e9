// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.controller.decide.History;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BrokerClocksTest {
    private static final long YEAR_MS = Duration.ofDays(365).toMillis();

    private final SimulatedClock clock = new SimulatedClock();
    private final BrokerClocks clocks = new BrokerClocks(clock);
    private MetadataImage image = new History().brokers(0, 1, 2).state().image();

    private void report(long... leadsMs) {
        for (int brokerId = 0; brokerId < leadsMs.length; brokerId++) {
            clock.advance(Duration.ofMillis(100));
            clocks.report(brokerId, clock.wallMs() + leadsMs[brokerId]);
        }
    }

    private Optional<List<Long>> mediansFor(int brokerId) {
        return clocks.mediansFor(brokerId, image)
                .map(each -> List.of(each.getLowerLeadMs(), each.getUpperLeadMs()));
    }

    @Test
    void twoSoundClocksOutvoteAWrongOne() {
        for (long wrongMs : List.of(YEAR_MS, -YEAR_MS)) {
            report(0, wrongMs, 0);
            assertThat(mediansFor(0)).contains(List.of(0L, 0L));
            assertThat(mediansFor(1)).contains(List.of(-wrongMs, -wrongMs));
        }
    }

    @Test
    void theControllersOwnClockHasNoVote() {
        report(YEAR_MS, YEAR_MS, YEAR_MS);
        assertThat(mediansFor(2)).contains(List.of(0L, 0L));
    }

    @Test
    void twoBrokersGetBothClocks() {
        image = new History().brokers(0, 1).state().image();
        report(0, YEAR_MS);
        assertThat(mediansFor(0)).contains(List.of(0L, YEAR_MS));
        assertThat(mediansFor(1)).contains(List.of(-YEAR_MS, 0L));
    }

    @Test
    void thereIsNoAnswerUntilAllLiveBrokersHaveReported() {
        report(YEAR_MS, 0);
        assertThat(mediansFor(0)).isEmpty();
    }

    @Test
    void oneOfThreeBrokersCannotConfirmItsOwnClock() {
        History history = new History().brokers(0, 1, 2);
        history.fence(1);
        history.fence(2);
        image = history.state().image();

        report(YEAR_MS);
        assertThat(mediansFor(0)).isEmpty();
        report(YEAR_MS, 0);
        assertThat(mediansFor(0)).contains(List.of(-YEAR_MS, 0L));
    }

    @Test
    void aStoppedBrokerKeepsItsVoteOnlyIfItsClockWasRight() {
        History history = new History().brokers(0, 1, 2);
        history.fence(2);
        image = history.state().image();
        for (long lastMs : List.of(YEAR_MS, 0L)) {
            report(0, 0, lastMs);
            assertThat(mediansFor(2)).contains(List.of(-lastMs, -lastMs));

            report(YEAR_MS, 0);

            assertThat(mediansFor(1)).contains(List.of(0L, lastMs));
        }
    }

    @Test
    void reportsFromBeforeAStepOfTheControllerDoNotCount() {
        report(0, 0, 0);
        clock.stepWall(Duration.ofDays(365));
        report(-YEAR_MS, -YEAR_MS, -YEAR_MS);
        assertThat(mediansFor(0)).isEmpty();

        clock.advance(Duration.ofSeconds(1));
        report(-YEAR_MS, -YEAR_MS, -YEAR_MS);
        assertThat(mediansFor(0)).contains(List.of(0L, 0L));
    }
}
