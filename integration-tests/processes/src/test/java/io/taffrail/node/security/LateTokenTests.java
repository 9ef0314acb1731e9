// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.client.ClientSettings;
import io.taffrail.client.Consumer;
import io.taffrail.client.Credentials;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.model.LogError;
import io.taffrail.workload.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Tests of the Java client with a token file that is renewed after its token has expired. */
abstract class LateTokenTests {
    private static final Duration LONG = Duration.ofSeconds(30);

    private final SecuredNode node;

    LateTokenTests(SecuredNode node) {
        this.node = node;
    }

    private Credentials expired(String subject) throws Exception {
        return node.token(subject, Instant.now().minus(Duration.ofDays(1)));
    }

    private static boolean isRefusal(Optional<TaffrailException> failure) {
        return failure.filter(e -> e.is(LogError.BAD_CREDENTIALS)).isPresent();
    }

    @Test
    void allOperationsContinueAfterTheRenewal() throws Exception {
        node.createTopics("tardy");
        node.allow(
                "token:tardy read topic:tardy",
                "token:tardy write topic:tardy",
                "token:tardy create topic:tardy-new",
                "token:tardy read group:tardy");
        try (TaffrailClient client = node.client(node.token("tardy"))) {
            Producer producer = client.newProducer();
            producer.partitionCount("tardy");
            expired("tardy");

            var created = client.admin().createTopic(NewTopic.named("tardy-new"));
            var sent = producer.send(ProducerRecord.of("tardy", "v").withPartition(0));
            Consumer consumer = client.newConsumer();
            consumer.assignAll("tardy", StartFrom.earliest());
            GroupConsumer member = client.newGroupConsumer("tardy", List.of("tardy"));
            Deadline.await(
                    "both consumers are refused",
                    () ->
                            consumer.poll(Duration.ZERO).isEmpty()
                                    && member.poll(Duration.ZERO).isEmpty()
                                    && isRefusal(consumer.lastFailure())
                                    && isRefusal(member.lastFailure()));
            node.token("tardy");

            assertThat(created).succeedsWithin(LONG);
            assertThat(sent).succeedsWithin(LONG);
            assertThat(consumer.poll(LONG)).hasSize(1);
            assertThat(member.poll(LONG)).hasSize(1);
        }
    }

    @Test
    void operationsFailAtTheirTimeLimitWithoutARenewal() throws Exception {
        node.createTopics("forgotten");
        node.allow("token:forgotten read topic:forgotten");
        ClientSettings settings =
                ClientSettings.of(node.process().api().toString())
                        .withCredentials(node.token("forgotten"))
                        .withRequestTimeout(Duration.ofSeconds(1));
        try (TaffrailClient client = TaffrailClient.connect(settings)) {
            client.newProducer().partitionCount("forgotten");
            expired("forgotten");
            Consumer ofKnownTopic = client.newConsumer();
            ofKnownTopic.assignAll("forgotten", StartFrom.earliest());
            Consumer consumer = client.newConsumer();
            consumer.assign(PartitionRef.of("any", 0), StartFrom.earliest());

            assertRefused(() -> client.newGroupConsumer("any", List.of("any")).poll(LONG));
            assertRefused(() -> consumer.poll(LONG));
            ProducerSettings brief =
                    ProducerSettings.defaults().withMaxBlock(Duration.ofSeconds(2));
            assertRefused(() -> client.newProducer(brief).partitionCount("any"));
            assertRefused(() -> ofKnownTopic.poll(LONG));
            assertRefused(() -> TaffrailClient.await(client.admin().deleteTopic("any")));
        }
    }

    private static void assertRefused(ThrowingCallable operation) {
        assertThatThrownBy(operation)
                .isInstanceOfSatisfying(
                        TaffrailException.class,
                        e -> assertThat(e.reason()).contains(LogError.BAD_CREDENTIALS));
    }
}
