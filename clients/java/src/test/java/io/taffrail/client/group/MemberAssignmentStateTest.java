// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.taffrail.client.ConsumerRecord;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.group.MemberAssignmentState.Change;
import io.taffrail.client.group.MemberPositions.Assignment;
import io.taffrail.model.LogError;
import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberAssignmentStateTest {
    private static final TopicId ID = TopicId.parse("0b0f7c1e-5d3a-4c57-9d57-2f1c31a0b1c2");
    private static final PartitionRef A = PartitionRef.of("t", 0);
    private static final PartitionRef B = PartitionRef.of("t", 1);
    private static final Change NOTHING = new Change(Set.of(), Set.of(), List.of(), Map.of());

    private final MemberAssignmentState assignments = new MemberAssignmentState();

    private static GrantedPosition grant(PartitionRef partition, long grant, long offset) {
        return new GrantedPosition(
                new TopicPartition("t", ID, partition.partition()),
                grant,
                new LogPosition(offset, OptionalInt.of(0)));
    }

    private static ConsumerRecord record(PartitionRef partition, long offset) {
        return new ConsumerRecord(partition, offset, 0, 0, 0, null, null, List.of());
    }

    private Change own(GrantedPosition... owned) {
        return assignments.follow(new Assignment(List.of(), List.of(owned), List.of(), true));
    }

    private Change lose(GrantedPosition lost, GrantedPosition... owned) {
        return assignments.follow(new Assignment(List.of(lost), List.of(owned), List.of(), true));
    }

    @Test
    void startsANewPartitionOnce() {
        assertThat(own(grant(A, 1, 5)))
                .isEqualTo(new Change(Set.of(), Set.of(), List.of(), Map.of(A, grant(A, 1, 5))));
        assertThat(own(grant(A, 1, 9))).isEqualTo(NOTHING);
    }

    @Test
    void keepsAPartitionUnannouncedUntilTheListenerReturnsOrItIsRevoked() {
        own(grant(A, 1, 0), grant(B, 2, 0));
        own(grant(B, 2, 0));
        assertThat(assignments.unannounced()).containsExactly(B);

        assignments.announced();
        own(grant(B, 2, 0));
        assertThat(assignments.unannounced()).isEmpty();
    }

    @Test
    void keepsTheGrantOfARevokedPartitionForCommitsUntilItIsLost() {
        own(grant(A, 1, 0));

        assertThat(own()).isEqualTo(new Change(Set.of(), Set.of(A), List.of(A), Map.of()));
        assertThat(assignments.assigned()).isEmpty();
        assertThat(assignments.newestGrant(A)).contains(grant(A, 1, 0));

        assertThat(lose(grant(A, 1, 0)).lost()).containsExactly(A);
        assertThat(assignments.newestGrant(A)).isEmpty();
    }

    @Test
    void doesNotReportALostPartitionAsRevoked() {
        own(grant(A, 1, 0));

        assertThat(lose(grant(A, 1, 3)))
                .isEqualTo(new Change(Set.of(A), Set.of(), List.of(A), Map.of()));
    }

    @Test
    void ignoresTheLossOfAGrantThatTheApplicationNeverHad() {
        own(grant(A, 2, 0));

        assertThat(lose(grant(A, 1, 0), grant(A, 2, 0))).isEqualTo(NOTHING);
    }

    @Test
    void treatsANewGrantAsANewPartition() {
        own(grant(A, 1, 7), grant(B, 2, 0));
        assignments.announced();
        assignments.pause(List.of(A, B));

        assertThat(own(grant(A, 3, 0), grant(B, 2, 0)))
                .isEqualTo(new Change(Set.of(), Set.of(A), List.of(A), Map.of(A, grant(A, 3, 0))));
        assertThat(assignments.paused()).containsExactly(B);
        assertThat(assignments.unannounced()).containsExactly(A);
        assertThat(assignments.newestGrant(A)).contains(grant(A, 3, 0));
    }

    @Test
    void keepsPartitionsWithoutReadingThemWhileTheMemberMayNotProcess() {
        own(grant(A, 1, 0));
        assignments.pause(List.of(A));

        assertThat(
                        assignments.follow(
                                new Assignment(
                                        List.of(), List.of(grant(A, 1, 4)), List.of(), false)))
                .isEqualTo(new Change(Set.of(), Set.of(), List.of(A), Map.of()));
        assertThat(assignments.assigned()).containsOnlyKeys(A);

        assertThat(own(grant(A, 1, 4)).started()).isEqualTo(Map.of(A, grant(A, 1, 4)));
        assertThat(assignments.paused()).containsExactly(A);
    }

    @Test
    void pausesNothingIfOnePartitionIsNotAssigned() {
        own(grant(A, 1, 0));

        assertThatIllegalStateException().isThrownBy(() -> assignments.pause(List.of(A, B)));
        assertThat(assignments.paused()).isEmpty();
    }

    @Test
    void dropsTheRecordsOfAStoppedPartitionAndStartsItAgain() {
        own(grant(A, 1, 0), grant(B, 2, 0));
        List<ConsumerRecord> records = List.of(record(A, 0), record(B, 0), record(A, 1));

        assertThat(assignments.stopReading(B)).isTrue();

        assertThat(assignments.positionsAfter(records)).containsExactly(grant(A, 1, 2));
        assertThat(assignments.withGrants(records))
                .map(each -> each.grant().orElseThrow().grant())
                .containsExactly(1L, 1L);
        assertThat(own(grant(A, 1, 2), grant(B, 2, 0)).started()).containsOnlyKeys(B);
    }

    @Test
    void forgetsWhyAPartitionWasUnknownWhenItWorksOrLeaves() {
        TaffrailException why = TaffrailException.of(LogError.UNKNOWN_TOPIC, "no topic t");
        own(grant(A, 1, 0), grant(B, 2, 0));
        assignments.markUnknown(A, why);
        assignments.markUnknown(B, why);

        assertThat(assignments.firstUnknown(A::equals)).contains(why);
        own(grant(A, 1, 0));
        assertThat(assignments.firstUnknown(any -> false)).isEmpty();
    }
}
