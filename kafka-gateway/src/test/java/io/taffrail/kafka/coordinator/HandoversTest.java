// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.kafka.group.Beat;
import io.taffrail.kafka.group.ConsumerGroup;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.Identity;
import io.taffrail.kafka.group.Subscription;
import io.taffrail.model.group.Assignor;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HandoversTest {
    @Test
    void aGroupOfTheNewerProtocolContinuesInTheMiddleOfAMove() {
        ConsumerGroup group = new ConsumerGroup();
        List<Subscription.Topic> topics = List.of(new Subscription.Topic("t", new UUID(1, 2), 4));
        int epoch = group.heartbeat(0, beat("a", 0), topics).epoch();
        group.heartbeat(0, beat("b", 0), topics);
        group.heartbeat(0, beat("a", epoch), topics);

        ConsumerGroupView read =
                (ConsumerGroupView) Handovers.read(Handovers.write(group.view())).orElseThrow();

        assertThat(read.members().get(0).held()).hasSize(4);
        assertThat(read.members().get(0).assigned()).hasSize(2);
        assertThat(read)
                .usingRecursiveComparison()
                .ignoringFields("members.target", "assignor")
                .isEqualTo(group.view());
    }

    private static Beat beat(String id, int epoch) {
        return new Beat(
                new Identity(id, Optional.of(id), "token:x"),
                epoch,
                "client",
                "host:1",
                Optional.of("rack"),
                Optional.of(1_000),
                Optional.of(List.of("t")),
                Optional.of("u.*"),
                Optional.of(Assignor.RANGE),
                Optional.empty());
    }
}
