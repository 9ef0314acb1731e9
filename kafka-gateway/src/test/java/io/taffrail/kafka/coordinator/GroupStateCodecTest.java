// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.kafka.group.ConsumerGroup;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.GroupHeartbeat;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.model.group.Assignor;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupStateCodecTest {
    @Test
    void aGroupOfTheNewerProtocolContinuesInTheMiddleOfAMove() {
        ConsumerGroup group = new ConsumerGroup();
        List<KafkaTopicSubscription.Topic> topics =
                List.of(new KafkaTopicSubscription.Topic("t", new UUID(1, 2), 4));
        int epoch = group.heartbeat(0, beat("a", 0), topics).epoch();
        group.heartbeat(0, beat("b", 0), topics);
        group.heartbeat(0, beat("a", epoch), topics);

        ConsumerGroupView read =
                (ConsumerGroupView)
                        GroupStateCodec.read(GroupStateCodec.write(group.view())).orElseThrow();

        assertThat(read.members().get(0).held()).hasSize(4);
        assertThat(read.members().get(0).assigned()).hasSize(2);
        assertThat(read)
                .usingRecursiveComparison()
                .ignoringFields("members.target", "assignor")
                .isEqualTo(group.view());
    }

    private static GroupHeartbeat beat(String id, int epoch) {
        return new GroupHeartbeat(
                new KafkaMemberIdentity(id, Optional.of(id), "token:x"),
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
