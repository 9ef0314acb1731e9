// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Translator of topic ids, which are the same 128 bits in both protocols. */
public final class TopicIds {
    private TopicIds() {}

    public static Uuid toKafka(String id) {
        UUID bits = UUID.fromString(id);
        return new Uuid(bits.getMostSignificantBits(), bits.getLeastSignificantBits());
    }

    public static UUID fromKafka(Uuid id) {
        return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** Returns the topic that has an id. */
    public static CompletableFuture<TopicDescription> find(KafkaCall call, Uuid id) {
        return GatewayTopicQueries.describe(
                call.caller(),
                DescribeTopicRequest.newBuilder().setTopicId(fromKafka(id).toString()));
    }

    /** Returns the error of a request that names a topic by its id. */
    public static Errors errorOf(LogFailure failure) {
        return failure.error() == LogError.UNKNOWN_TOPIC
                ? Errors.UNKNOWN_TOPIC_ID
                : KafkaErrors.ofTopic(failure);
    }
}
