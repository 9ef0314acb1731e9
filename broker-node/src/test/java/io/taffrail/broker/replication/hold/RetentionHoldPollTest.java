// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.api.internal.v1.HoldsRequest;
import io.taffrail.api.internal.v1.HoldsResponse;
import io.taffrail.api.internal.v1.PartitionHold;
import io.taffrail.broker.testing.FakeClusterView;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.testsupport.TestImages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of the answers with which a leader may delete (H1). */
class RetentionHoldPollTest {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    @ParameterizedTest
    @CsvSource({
        "5, INVALID_ARGUMENT, 70",
        "6, INVALID_ARGUMENT, 0",
        "5, UNAVAILABLE, 0",
        "6, OK, 70"
    })
    void onlyACoordinatorOfAnOlderReleaseMayFailToAnswer(
            int level, Status.Code code, long heldOffset) {
        FakeClusterView cluster = new FakeClusterView();
        cluster.apply(new MetadataChange.FeatureLevelChanged(level));
        cluster.apply(TestImages.topic(TopicEntry.GROUPS, TopicId.random(), 3, 1));
        RetentionHoldPoll poll =
                new RetentionHoldPoll(
                        cluster,
                        (partition, request) ->
                                partition == 0 && code != Status.Code.OK
                                        ? CompletableFuture.failedFuture(
                                                code.toStatus().asRuntimeException())
                                        : CompletableFuture.completedFuture(
                                                HoldsResponse.newBuilder()
                                                        .addHolds(
                                                                PartitionHold.newBuilder()
                                                                        .setOffset(
                                                                                90
                                                                                        - 10
                                                                                                * partition))
                                                        .build()),
                        timer);

        assertThat(
                        RetentionHoldVerdict.of(
                                        100, poll.ask(HoldsRequest.getDefaultInstance()).join())
                                .heldOffset())
                .isEqualTo(heldOffset);

        cluster.setConfirmed(false);
        assertThat(poll.ask(HoldsRequest.getDefaultInstance()).join())
                .as("with old metadata")
                .isEmpty();
    }
}
