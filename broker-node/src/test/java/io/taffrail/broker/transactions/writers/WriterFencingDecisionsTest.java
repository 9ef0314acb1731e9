// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.writers;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.GroupTable;
import io.taffrail.broker.coordinator.state.WriterEntry;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.broker.coordinator.state.WriterTable;
import io.taffrail.model.LogError;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Decisions about which process holds a name (T2). */
class WriterFencingDecisionsTest {
    private static final String GROUP = GroupDriver.GROUP;

    private final GroupDriver group = new GroupDriver();

    private static WriterOptions terms(long replaces, String principal, long instance) {
        return new WriterOptions(GROUP, "only", replaces, "", 1, Optional.of(principal), instance);
    }

    /** Returns the id of the writer that the caller gets, or the error. */
    private Object open(long id, long replaces, long instance) {
        return open(new CoordinatorEvent.OpenWriter(id, terms(replaces, "shop", instance)));
    }

    private Object open(CoordinatorEvent.OpenWriter event) {
        GroupTable before = group.state.table();
        CoordinatorReply reply = group.ask(event);
        if (reply instanceof CoordinatorReply.Refused refused) {
            assertThat(group.state.table()).isEqualTo(before);
            return refused.failure().error();
        }
        return reply instanceof CoordinatorReply.OpenedBefore opened
                ? opened.writerId()
                : event.writerId();
    }

    @Test
    void aDelayedAttemptFencesNeitherItsOwnInstanceNorALaterOne() {
        assertThat(open(1, 0, 77)).isEqualTo(1L);
        assertThat(open(2, 0, 77)).isEqualTo(1L);
        assertThat(open(3, 1, 77)).isEqualTo(3L);
        assertThat(open(4, 1, 77)).isEqualTo(3L);
        assertThat(open(5, 0, 77)).isEqualTo(LogError.PRODUCER_FENCED);
        assertThat(open(6, 0, 88)).isEqualTo(6L);
        assertThat(open(7, 0, 77)).isEqualTo(LogError.PRODUCER_FENCED);
        assertThat(open(8, 3, 77)).isEqualTo(LogError.PRODUCER_FENCED);
    }

    @Test
    void aClientWithoutAnInstanceIdSurvivesADelayedAttemptToReopen() {
        open(1, 0, 0);
        open(2, 1, 0);
        open(3, 1, 0);

        assertThat(open(4, 2, 0)).isEqualTo(4L);
    }

    @Test
    void aFencedProcessStaysOutLongAfterItsSuccessorHasClosed() {
        open(1, 0, 0);
        open(2, 0, 0);
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 2, "CLOSED"));
        group.wallMs += 10 * WriterLifecycleDecisions.IDLE_AFTER_MS;
        group.pass(GroupDriver.TIMEOUTS.cleanUpMs());

        assertThat(open(3, 1, 0)).isEqualTo(LogError.PRODUCER_FENCED);
        assertThat(open(4, 2, 0)).isEqualTo(4L);
    }

    @Test
    void onlyANewProcessTakesAForgottenName() {
        assertThat(open(2, 1, 0)).isEqualTo(LogError.PRODUCER_FENCED);
        assertThat(group.last.records()).as("the proof that it still leads").hasSize(1);
        assertThat(open(3, 0, 0)).isEqualTo(3L);
    }

    @Test
    void anotherPrincipalTakesANameOnlyIfItIsClosedOrItMayAlterTheGroup() {
        open(1, 0, 77);
        group.failOver();

        assertThat(open(new CoordinatorEvent.OpenWriter(2, terms(0, "other", 88))))
                .isEqualTo(LogError.ACCESS_DENIED);
        assertThat(open(new CoordinatorEvent.OpenWriter(3, terms(0, "admin", 0), true)))
                .isEqualTo(3L);
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 3, "OPERATOR"));
        assertThat(open(new CoordinatorEvent.OpenWriter(4, terms(0, "other", 88)))).isEqualTo(4L);
    }

    private Object openAsAnotherPrincipal(long id) {
        return open(new CoordinatorEvent.OpenWriter(id, terms(0, "other", 88)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ABORTED", "TIMEOUT", "MEMBER_REMOVED", "GRANT_LOST"})
    void aNameStaysWithItsPrincipalAfterAnAbort(String cause) {
        open(1, 0, 77);
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, cause));
        group.failOver();

        assertThat(openAsAnotherPrincipal(2)).isEqualTo(LogError.ACCESS_DENIED);
        assertThat(open(3, 1, 77)).isEqualTo(3L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLOSED", "OPERATOR"})
    void aProgramOrAnOperatorFreesTheNameOfAnAbortedWriter(String cause) {
        open(1, 0, 77);
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, "TIMEOUT"));
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, cause));
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, "ABORTED")); // a delayed call
        group.failOver();

        assertThat(openAsAnotherPrincipal(2)).isEqualTo(2L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNameIsReleasedOnlyIfItsPrincipalCannotComeBack(boolean wasAborted) {
        open(1, 0, 77);
        if (wasAborted) {
            group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, "TIMEOUT"));
        }
        WriterTable writers = group.state.table().writers();
        CoordinatorEvent.OpenWriter call =
                new CoordinatorEvent.OpenWriter(2, terms(0, "other", 88));

        assertThat(
                        WriterFencingDecisions.release(
                                writers, call, (who, needed) -> who.equals("shop")))
                .isEmpty();
        CoordinatorEvent close =
                WriterFencingDecisions.release(writers, call, (who, needed) -> false).orElseThrow();
        group.decide(close);
        assertThat(open(call)).isEqualTo(2L);

        group.decide(close); // of a second call, which must not free the new holder's name
        assertThat(open(new CoordinatorEvent.OpenWriter(3, terms(0, "third", 99))))
                .isEqualTo(LogError.ACCESS_DENIED);
    }

    @Test
    void theNameOfAnAbortedWriterExpires() {
        open(1, 0, 77);
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, "ABORTED"));

        group.wallMs +=
                WriterLifecycleDecisions.IDLE_AFTER_MS - WriterLifecycleDecisions.FORGET_AFTER_MS;
        assertThat(openAsAnotherPrincipal(2)).isEqualTo(LogError.ACCESS_DENIED);
        group.wallMs += 2 * WriterLifecycleDecisions.FORGET_AFTER_MS;
        assertThat(openAsAnotherPrincipal(3)).isEqualTo(3L);
    }

    @Test
    void aWriterWithoutAPrincipalKeepsTheCauseOfItsAbort() {
        group.decide(
                new CoordinatorEvent.OpenWriter(
                        1, new WriterOptions(GROUP, "only", 0, "", 1, Optional.empty(), 0)));
        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, "TIMEOUT"));

        group.decide(new CoordinatorEvent.CloseWriter(GROUP, 1, "CLOSED"));

        assertThat(group.state.table().writers().find(1).flatMap(WriterEntry::closedCause))
                .contains("TIMEOUT");
    }
}
