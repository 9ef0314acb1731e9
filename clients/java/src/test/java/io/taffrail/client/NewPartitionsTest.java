// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreatePartitionsRequest;
import io.taffrail.api.v1.CreatePartitionsResponse;
import io.taffrail.testsupport.fake.FakeCluster;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NewPartitionsTest {
    /** Controller that answers before the brokers know the new partitions. */
    private static final class EarlyAdmin extends AdminServiceGrpc.AdminServiceImplBase {
        @Override
        public void createPartitions(
                CreatePartitionsRequest request, StreamObserver<CreatePartitionsResponse> answer) {
            answer.onNext(CreatePartitionsResponse.getDefaultInstance());
            answer.onCompleted();
        }
    }

    @Test
    void aClientCanUseThePartitionsThatItHasAdded() {
        try (FakeCluster cluster = new FakeCluster(1, new EarlyAdmin());
                TaffrailClient client = TaffrailClient.connect(cluster.bootstrap());
                Producer producer = client.newProducer()) {
            cluster.createTopic("orders", 1);
            producer.send(ProducerRecord.of("orders", "first")).join();
            CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)
                    .execute(() -> cluster.addPartitions("orders", 1));

            client.admin().createPartitions("orders", 2).join();

            assertThat(producer.send(ProducerRecord.of("orders", "second").withPartition(1)))
                    .succeedsWithin(30, TimeUnit.SECONDS);
        }
    }
}
