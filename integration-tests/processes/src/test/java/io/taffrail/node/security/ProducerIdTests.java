// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import org.junit.jupiter.api.Test;

/** Tests that the writers of a topic cannot use each other's producer ids. */
public abstract class ProducerIdTests {
    private final SecuredNode node;

    ProducerIdTests(SecuredNode node) {
        this.node = node;
    }

    @Test
    void writerCannotUseTheIdOfAnotherOrAnInventedOne() throws Exception {
        node.createTopics("ids");
        node.allow("token:ids-* write topic:ids");
        var owner = LogServiceGrpc.newBlockingStub(node.channel(node.token("ids-owner")));
        var other = LogServiceGrpc.newBlockingStub(node.channel(node.token("ids-other")));
        long id = owner.initProducer(InitProducerRequest.getDefaultInstance()).getProducerId();
        long own = other.initProducer(InitProducerRequest.getDefaultInstance()).getProducerId();

        for (long foreign : new long[] {id, own + 1, 424_242}) {
            LogFailure why = Calls.refusal(() -> other.append(append(foreign)));
            assertThat(why.error()).isEqualTo(LogError.ACCESS_DENIED);
            assertThat(why.metadata()).containsEntry("producer_id", Long.toString(foreign));
        }

        assertThat(owner.append(append(id)).getPlaces(0).getOffset()).isZero();
        assertThat(other.append(append(own)).getPlaces(0).getOffset()).isOne();
        assertThat(Calls.audited(node, "token:ids-other", "424242").get("result").asText())
                .isEqualTo("ACCESS_DENIED");
    }

    private static AppendRequest append(long producerId) {
        return AppendRequest.newBuilder()
                .setTopic("ids")
                .setPartition(0)
                .setProducerId(producerId)
                .addRecords(NewRecord.getDefaultInstance())
                .build();
    }
}
