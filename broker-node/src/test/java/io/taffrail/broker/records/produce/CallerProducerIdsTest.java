// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import static io.taffrail.broker.records.produce.TestBatches.batch;
import static io.taffrail.broker.security.NamedCallers.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.RecordPlace;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.model.LogError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the producer ids that principals may use, through a forwarding broker. */
class CallerProducerIdsTest {
    private static final AllocateProducerIdsResponse BLOCK =
            AllocateProducerIdsResponse.newBuilder().setFirstProducerId(1000).setCount(10).build();

    private ProduceFixture there;
    private ProduceFixture forwarder;
    private FakePartitionLeader leader;

    @BeforeEach
    void start(@TempDir Path directory) {
        there = new ProduceFixture(directory.resolve("there"));
        forwarder = new ProduceFixture(directory.resolve("forwarder"));
        forwarder.knowTopic(1);
        leader = there.lead(0);
        forwarder.partitions.put("orders", 0, there.asSeenElsewhere(leader));
        there.controller.onAllocateProducerIds(() -> CompletableFuture.completedFuture(BLOCK));
        forwarder.controller.onAllocateProducerIds(() -> CompletableFuture.completedFuture(BLOCK));
    }

    @AfterEach
    void stop() throws Exception {
        forwarder.close();
        there.close();
    }

    @Test
    void onlyTheOwnerUsesAnIdThatAnotherBrokerGaveOut() {
        long id =
                there.stub()
                        .withInterceptors(as("a"))
                        .initProducer(InitProducerRequest.getDefaultInstance())
                        .getProducerId();
        InitProducerRequest renewal =
                InitProducerRequest.newBuilder().setProducerId(id).setProducerEpoch(0).build();

        ProduceClient other = forwarder.produce(as("b")).open(1, 0);
        other.opened(1);
        other.batches(1, batch(7, 0, 0, "x"), batch(id, 5, 0, "x"));
        assertThat(other.closedFor(1).error()).isEqualTo(LogError.ACCESS_DENIED);
        other.send(
                ProduceClient.on(2).setOpen(ProduceClient.openOf(0).toBuilder().setProducerId(id)));
        assertThat(other.closedFor(2).error()).isEqualTo(LogError.ACCESS_DENIED);
        assertThatThrownBy(() -> append("b", id)).hasMessageContaining("was not given to b");
        assertThatThrownBy(() -> forwarder.stub().withInterceptors(as("b")).initProducer(renewal))
                .hasMessageContaining("was not given to b");

        assertThat(append("a", id).getOffset()).isZero();
        assertThat(forwarder.stub().withInterceptors(as("a")).initProducer(renewal).getProducerId())
                .isEqualTo(id);
    }

    @Test
    void producerFromBeforeTheClusterWasSecuredContinuesInOrder() {
        ProduceClient before = forwarder.produce().open(0, 0).batches(0, batch(999, 0, 0, "a"));
        before.opened(0);
        before.ack();

        ProduceClient after = forwarder.produce(as("a")).open(0, 0);
        after.batches(0, batch(999, 0, 0, "a")).records(0, "b").batches(0, batch(999, 0, 1, "c"));
        after.opened(0);
        assertThat(after.ack().getDuplicate()).isTrue();
        assertThat(after.ack().getBaseOffset()).isEqualTo(1);
        assertThat(after.ack().getBaseOffset()).isEqualTo(2);
    }

    @Test
    void idIsRefusedUntilItIsAllocated() {
        ProduceClient client = forwarder.produce(as("a")).open(0, 0);
        client.opened(0);
        client.batches(0, batch(1000, 0, 0, "a")).halfClose();
        assertThat(client.endedFor().error()).isEqualTo(LogError.ACCESS_DENIED);
        assertThat(leader.logEndOffset()).isZero();

        forwarder.controller.onAllocateProducerIds(() ->
                CompletableFuture.completedFuture(
                        BLOCK.toBuilder().setFirstProducerId(1010).build()));
        assertThat(append("a", 1000).hasOffset()).isTrue();
    }

    @Test
    void producersContinueWithoutAController() {
        forwarder.controller.onAllocateProducerIds(
                () -> CompletableFuture.failedFuture(new IOException("no controller")));
        assertThat(append("a", 7).hasOffset()).isTrue();
        assertThatThrownBy(() -> append("a", PrincipalProducerIds.bind(7, "b")))
                .hasMessageContaining("not given");
    }

    @Test
    void everyBuildBindsAnIdAlike() {
        assertThat(PrincipalProducerIds.bind(7, "cert:billing")).isEqualTo(9112031091379666951L);
    }

    private RecordPlace append(String principal, long id) {
        AppendRequest.Builder request =
                AppendRequest.newBuilder().setTopic("orders").setPartition(0);
        request.setProducerId(id).addRecords(ProduceFixture.newRecord("a"));
        return forwarder
                .stub()
                .withInterceptors(as(principal))
                .append(request.build())
                .getPlaces(0);
    }
}
