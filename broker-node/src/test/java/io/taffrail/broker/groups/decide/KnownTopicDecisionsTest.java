// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.decide;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.coordinator.decide.GroupDriver;
import io.taffrail.broker.coordinator.state.GroupEntry;
import io.taffrail.broker.coordinator.state.GroupRecord;
import io.taffrail.broker.coordinator.state.GroupStart;
import io.taffrail.model.TopicId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests of topics that are created while a group that starts at the end has no member (G7). */
class KnownTopicDecisionsTest {
    private static final GroupStart LATEST = new GroupStart(GroupStart.Kind.BEFORE_LATEST, 0);

    private final GroupDriver group = new GroupDriver();

    private void runMember(String topic) {
        group.leave(group.join("~m", GroupDriver.terms(LATEST, topic), List.of()));
    }

    private GroupStart startInNewTopic(String topic) {
        group.failOver();
        group.topic(topic, 1);
        group.leadersAnswer = false;
        group.join("~n", GroupDriver.terms(LATEST, topic), List.of());
        return group.openQueries.get(0).start();
    }

    @Test
    void anAwaitedTopicIsReadFromItsFirstRecordButAnotherOneIsNot() {
        runMember("orders");
        assertThat(startInNewTopic("orders")).isEqualTo(GroupStart.EARLIEST);
        assertThat(startInNewTopic("bills")).isEqualTo(LATEST);
    }

    @Test
    void anIdleGroupOfFormat2LearnsItsTopicsFromItsNextCoordinator() {
        TopicId first = group.topic("orders", 1);
        runMember("orders");
        GroupEntry stored = group.state.group(GroupDriver.GROUP).orElseThrow();
        group.log.add(
                new GroupRecord.OfGroup(GroupDriver.GROUP, Optional.of(stored.knowing(List.of()))));
        group.failOver();
        assertThat(group.state.group(GroupDriver.GROUP).orElseThrow().knownTopics()).isEmpty();

        group.topic("bills", 1); // any confirmed image
        group.deleteTopic(first);

        assertThat(startInNewTopic("orders")).isEqualTo(GroupStart.EARLIEST);
    }
}
