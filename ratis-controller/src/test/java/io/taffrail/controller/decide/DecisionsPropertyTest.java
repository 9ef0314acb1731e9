// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

class DecisionsPropertyTest {
    @Property(tries = 150, shrinking = ShrinkingMode.OFF)
    void everyHistoryKeepsTheRules(@ForAll long seed) {
        History history = RandomHistory.run(seed, 150); // checks the rules after each step
        assertThat(history.commands()).isNotEmpty();
    }

    /** In this history, a move is cancelled, and its new replica is the only last known member. */
    @Example
    void whoIsRememberedIsNotDropped() {
        assertThat(RandomHistory.run(-4189, 150).commands()).isNotEmpty();
    }

    @Property(tries = 20, shrinking = ShrinkingMode.OFF)
    void aHistoryDecidesAlikeAgain(@ForAll long seed) {
        History history = RandomHistory.run(seed, 150);
        ControllerState replayed = ControllerState.EMPTY;
        for (int i = 0; i < history.commands().size(); i++) {
            CommandResult decision =
                    replayed.decide(
                            history.commands().get(i), History.at(i), History.timeMs(i + 1L));
            replayed = replayed.after(decision, History.at(i));
        }
        assertThat(replayed).isEqualTo(history.state());
    }

    /**
     * Checks the properties in the comment of {@link PartitionChangeBuilder} that {@link Rules}
     * does not.
     */
    @Property(tries = 50, shrinking = ShrinkingMode.OFF)
    void everyChangeOfAPartitionKeepsItsInvariants(@ForAll long seed) {
        History history = RandomHistory.run(seed, 150);
        ControllerState state = ControllerState.EMPTY;
        for (int i = 0; i < history.commands().size(); i++) {
            MetadataCommand command = history.commands().get(i);
            CommandResult decision = state.decide(command, History.at(i), History.timeMs(i + 1L));
            MetadataImage image = state.image();
            for (MetadataChange change : decision.changes()) {
                if (change instanceof MetadataChange.PartitionChanged(PartitionEntry is)) {
                    image.partition(is.topicId(), is.partition())
                            .ifPresent(was -> checkChange(command, was, is));
                }
                image = image.apply(change);
            }
            state = state.after(decision, History.at(i));
        }
    }

    private static void checkChange(
            MetadataCommand command, PartitionEntry was, PartitionEntry is) {
        assertThat(is.elr())
                .as("the ELR after %s", command)
                .allMatch(id -> was.isr().contains(id) || was.elr().contains(id));
        assertThat(is.uncleanEpoch()).isBetween(was.uncleanEpoch(), is.leaderEpoch());
        assertThat(is.salvageEpoch()).isBetween(was.salvageEpoch(), is.uncleanEpoch());
        if (was.recovering() && was.leader().isPresent() && was.leader().equals(is.leader())) {
            assertThat(is.isr()).as("the ISR after %s", command).isSubsetOf(was.isr());
        }
        if (was.loss().isPresent() && is.loss().isEmpty()) {
            assertThat(command).isInstanceOf(MetadataCommand.AcceptLoss.class);
        }
    }
}
