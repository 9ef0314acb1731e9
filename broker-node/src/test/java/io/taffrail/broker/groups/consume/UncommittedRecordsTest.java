// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.LogPosition;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class UncommittedRecordsTest {
    private static final TopicPartition A = new TopicPartition("a", new TopicId(1, 1), 0);
    private static final TopicPartition B = new TopicPartition("b", new TopicId(1, 2), 0);

    private final UncommittedRecords uncommitted = new UncommittedRecords(1000, 10);

    private static GrantedPosition at(TopicPartition partition, long offset) {
        return new GrantedPosition(partition, 1, new LogPosition(offset, OptionalInt.empty()));
    }

    @Test
    void limitsRecordsOfAllPartitionsTogether() {
        uncommitted.delivered(at(A, 4), 10, 4);
        uncommitted.delivered(at(B, 106), 10, 6);
        assertThat(uncommitted.hasRoom()).isFalse();

        uncommitted.committed(at(A, 4));

        assertThat(uncommitted.recordsLeft()).isEqualTo(4);
        assertThat(uncommitted.hasRoom()).isTrue();
    }

    @Test
    void limitsBytes() {
        uncommitted.delivered(at(A, 1), 1000, 1);
        assertThat(uncommitted.hasRoom()).isFalse();
        uncommitted.committed(at(A, 1));
        assertThat(uncommitted.hasRoom()).isTrue();
    }

    @Test
    void aCommitInTheMiddleOfAResponseCounts() {
        uncommitted.delivered(at(A, 5), 500, 5);
        uncommitted.delivered(at(A, 10), 500, 5);
        uncommitted.committed(at(A, 7));
        assertThat(uncommitted.recordsLeft()).isEqualTo(7);
        uncommitted.committed(at(A, 3)); // an older commit changes nothing
        assertThat(uncommitted.recordsLeft()).isEqualTo(7);
        uncommitted.committed(at(A, 10));
        assertThat(uncommitted.recordsLeft()).isEqualTo(10);
    }

    @Test
    void recordsOfALostPartitionCountNoMore() {
        uncommitted.delivered(at(A, 5), 500, 5);
        uncommitted.delivered(at(B, 5), 500, 5);
        uncommitted.forget(A);
        assertThat(uncommitted.recordsLeft()).isEqualTo(5);
    }

    @Test
    void aCommitUnderAnOlderGrantDoesNotCount() {
        uncommitted.delivered(new GrantedPosition(A, 2, at(A, 5).position()), 500, 5);
        uncommitted.committed(at(A, 100));
        assertThat(uncommitted.recordsLeft()).isEqualTo(5);
    }
}
