// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.TransactRequest;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.produce.TransactionStreams;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.testsupport.fake.FakeCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Large transactions whose batches overlap in one partition. */
@Timeout(120)
class TransactionStreamsTest {
    private static final long WRITER = WriterIds.of(1, 0, 1);

    private final FakeCluster cluster = new FakeCluster(1);
    private final ClusterConnection connection =
            new ClusterConnection(ClientSettings.of(cluster.bootstrap()), Clock.SYSTEM);
    private final TransactionStreams streams =
            new TransactionStreams(ProducerSettings.defaults(), connection, WRITER);

    @BeforeEach
    void createTopic() {
        cluster.createTopic("t", 1);
    }

    @AfterEach
    void stop() {
        streams.discard();
        connection.close();
        cluster.close();
    }

    private CompletableFuture<Void> write(int number, TransactRequest.Builder request) {
        streams.begin(number);
        streams.send(ProducerRecord.of("t", "v" + number));
        return streams.end(request);
    }

    @Test
    void aRepeatedBatchThatALaterTransactionHasOvertakenCountsAsStored() {
        cluster.broker(0).misdeeds().holdsAnswers = true;
        List<TransactRequest.Builder> requests =
                Stream.generate(TransactRequest::newBuilder).limit(3).toList();
        List<CompletableFuture<Void>> stored =
                IntStream.range(0, 3)
                        .mapToObj(number -> write(number, requests.get(number)))
                        .toList();
        Conditions.await(
                "all batches are stored", () -> cluster.partition("t", 0).entryCount() == 3);

        cluster.broker(0).misdeeds().holdsAnswers = false;
        cluster.broker(0).breakStreams();

        stored.forEach(TaffrailClient::await);
        assertThat(cluster.partition("t", 0).values()).containsExactly("v0", "v1", "v2");
        assertThat(requests)
                .extracting(request -> request.getShares(0).getRecordCount())
                .containsOnly(1);
    }

    @Test
    void aFencedBatchOfTheLatestTransactionFails() {
        TaffrailClient.await(write(0, TransactRequest.newBuilder()));
        cluster.broker(0)
                .misdeeds()
                .closings
                .add(LogFailure.of(LogError.PRODUCER_FENCED, "fenced"));

        assertThatThrownBy(() -> TaffrailClient.await(write(1, TransactRequest.newBuilder())))
                .isInstanceOfSatisfying(
                        TaffrailException.class,
                        e -> assertThat(e.reason()).contains(LogError.PRODUCER_FENCED));
        assertThat(cluster.partition("t", 0).values()).containsExactly("v0");
    }
}
