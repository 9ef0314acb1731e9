// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import static io.taffrail.broker.records.produce.ProduceFixture.newRecord;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.internal.v1.EncodedCursor;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.api.v1.PartitionResult;
import io.taffrail.api.v1.RecordPlace;
import io.taffrail.broker.security.NamedCallers;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.model.TopicId;
import io.taffrail.model.batch.Partitioner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Append with a cursor, and its results by partition. */
class AppendCursorTest {
    private final List<FakePartitionLeader> leaders = new ArrayList<>();
    @TempDir Path directory;
    private ProduceFixture fixture;

    @BeforeEach
    void start() {
        fixture = new ProduceFixture(directory);
        AllocateProducerIdsResponse block =
                AllocateProducerIdsResponse.newBuilder()
                        .setFirstProducerId(1000)
                        .setCount(10)
                        .build();
        fixture.controller.onAllocateProducerIds(() -> CompletableFuture.completedFuture(block));
        fixture.knowTopic(3);
        leaders.addAll(List.of(fixture.lead(0), fixture.lead(1)));
    }

    @AfterEach
    void stop() throws Exception {
        fixture.close();
    }

    @Test
    void aRetryIsStoredOnceAndTheSameRecordsWithTheNextCursorAgain() throws IOException {
        leaders.add(fixture.lead(2));
        AppendRequest.Builder request = mixed(firstCursor());

        AppendResponse first = append(request);
        AppendResponse retry = append(request);
        assertThat(retry.getPlacesList()).allMatch(RecordPlace::getDuplicate);
        assertThat(retry.getCursor()).isEqualTo(first.getCursor());
        assertThat(stored()).hasSize(21).doesNotHaveDuplicates();

        AppendResponse next = append(request.setCursor(first.getCursor()));
        assertThat(next.getPlacesList()).noneMatch(RecordPlace::getDuplicate);
        assertThat(next.getPlaces(20).getPartition())
                .as("the partition of the record without a key")
                .isNotEqualTo(first.getPlaces(20).getPartition());
        assertThat(stored()).hasSize(42);
    }

    @Test
    void aRequestThatFailedInPartKeepsItsCursorAndIsCompletedByItsRetry() throws IOException {
        AppendRequest.Builder request = mixed(firstCursor()).setAllowPartial(true);
        AppendResponse partial = append(request);
        assertThat(partial.getFailedCount()).isBetween(1, 20);
        assertThat(partial.getCursor()).isEqualTo(request.getCursor());

        leaders.add(fixture.lead(2));

        assertThat(append(request).getFailedCount()).isZero();
        assertThat(stored()).hasSize(21).doesNotHaveDuplicates();
    }

    @Test
    void addedPartitionsCountOnlyFromTheNextCursor() throws IOException {
        leaders.add(fixture.lead(2));
        AppendRequest.Builder request = mixed(firstCursor());
        append(request);
        fixture.knowTopic(4);
        leaders.add(fixture.lead(3));

        ByteString next = append(request).getCursor();
        assertThat(stored()).hasSize(21);

        AppendResponse later = append(request.setCursor(next));
        for (int i = 0; i < 20; i++) {
            assertThat(later.getPlaces(i).getPartition())
                    .isEqualTo(
                            Partitioner.partitionOf(
                                    request.getRecords(i).getKey().toByteArray(), 4));
        }
    }

    @Test
    void theRetryOfAConditionalAppendSucceeds() {
        AppendRequest.Builder request =
                mixed(firstCursor()).setPartition(1).setExpectedBaseOffset(0);
        append(request);

        AppendResponse retry = append(request);

        assertThat(retry.getPlaces(0).getDuplicate()).isTrue();
        assertThat(reason(request.setCursor(retry.getCursor()))).isEqualTo("OFFSET_MISMATCH");
    }

    @Test
    void refusesACursorOfAnotherTopicOrWithMorePartitions() throws IOException {
        EncodedCursor valid = EncodedCursor.parseFrom(firstCursor());
        EncodedCursor other = valid.toBuilder().setTopicId(new TopicId(7, 7).toString()).build();
        EncodedCursor wider = valid.toBuilder().addSequences(0).addLeaderEpochs(0).build();

        assertThat(reason(mixed(other.toByteString()))).isEqualTo("UNKNOWN_TOPIC");
        assertThat(reason(mixed(wider.toByteString()))).isEqualTo("UNKNOWN_TOPIC");
        assertThat(stored()).isEmpty();
    }

    @Test
    void refusesWhatIsNoCursor() throws IOException {
        EncodedCursor valid = EncodedCursor.parseFrom(firstCursor());
        List<AppendRequest.Builder> requests =
                List.of(
                        mixed(ByteString.EMPTY),
                        mixed(ByteString.copyFromUtf8("cursor")),
                        mixed(valid.toBuilder().setTopicId("x").build().toByteString()),
                        mixed(valid.toBuilder().setSequences(0, -1).build().toByteString()),
                        mixed(valid.toBuilder().setKeylessPartition(3).build().toByteString()),
                        mixed(valid.toByteString()).setPartition(0).setProducerId(1));

        assertThat(requests)
                .allSatisfy(request ->
                        assertThat(refusal(request))
                                .hasMessageStartingWith("INVALID_ARGUMENT: cursor"));
    }

    @Test
    void aCursorWorksOnlyForThePrincipalThatGotIt() {
        var alice = fixture.stub().withInterceptors(NamedCallers.as("alice"));
        var bob = fixture.stub().withInterceptors(NamedCallers.as("bob"));
        AppendRequest request =
                mixed(alice.initProducer(forTopic("orders")).getCursor())
                        .setAllowPartial(true)
                        .build();

        assertThat(catchThrowableOfType(StatusRuntimeException.class, () -> bob.append(request)))
                .hasMessageStartingWith("PERMISSION_DENIED");
        assertThat(alice.append(request).getCursor()).isNotEmpty();
    }

    @Test
    void anUnknownTopicHasNoCursor() {
        assertThat(
                        catchThrowableOfType(
                                StatusRuntimeException.class,
                                () -> fixture.stub().initProducer(forTopic("odrers"))))
                .hasMessageStartingWith("NOT_FOUND");
    }

    @Test
    void resultsByPartitionNameManyFailedRecordsInASmallResponse() {
        AppendRequest.Builder request =
                AppendRequest.newBuilder()
                        .setTopic("orders")
                        .setResultsByPartition(true)
                        .setAllowPartial(true);
        IntStream.range(0, 30_000).forEach(i -> request.addRecords(newRecord("k" + i, "")));
        List<Integer> third =
                IntStream.range(0, 30_000)
                        .filter(i -> partitionOf(request.getRecords(i)) == 2)
                        .boxed()
                        .toList();

        AppendResponse response = append(request);

        assertThat(response.getSerializedSize()).isLessThan(30_000);
        assertThat(response.getPlacesList()).isEmpty();
        assertThat(response.getFailedCount()).isEqualTo(third.size());
        assertThat(response.getPartitions(2).getFailedRecordsList()).isEqualTo(third);
        assertThat(StatusTranslator.reason(response.getPartitions(2).getError()))
                .isEqualTo("UNKNOWN_TOPIC");
        assertThat(response.getPartitions(1))
                .isEqualTo(
                        PartitionResult.newBuilder()
                                .setPartition(1)
                                .setRecordCount((int) leaders.get(1).logEndOffset())
                                .setBaseOffset(0)
                                .setLeaderEpoch(1)
                                .build());
    }

    private static int partitionOf(NewRecord keyed) {
        return Partitioner.partitionOf(keyed.getKey().toByteArray(), 3);
    }

    private static InitProducerRequest forTopic(String topic) {
        return InitProducerRequest.newBuilder().setTopic(topic).build();
    }

    private ByteString firstCursor() {
        return fixture.stub().initProducer(forTopic("orders")).getCursor();
    }

    /** Returns a request with twenty keys and one record without a key. */
    private static AppendRequest.Builder mixed(ByteString cursor) {
        AppendRequest.Builder request =
                AppendRequest.newBuilder().setTopic("orders").setCursor(cursor);
        IntStream.range(0, 20).forEach(i -> request.addRecords(newRecord("key" + i, "v" + i)));
        return request.addRecords(newRecord("no key"));
    }

    private AppendResponse append(AppendRequest.Builder request) {
        return fixture.stub().append(request.build());
    }

    private StatusRuntimeException refusal(AppendRequest.Builder request) {
        return catchThrowableOfType(StatusRuntimeException.class, () -> append(request));
    }

    private String reason(AppendRequest.Builder request) {
        return refusal(request).getTrailers().get(StatusTranslator.REASON);
    }

    private List<String> stored() throws IOException {
        List<String> values = new ArrayList<>();
        for (FakePartitionLeader leader : leaders) {
            values.addAll(TestBatches.read(leader.log()));
        }
        return values;
    }
}
