// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import static io.taffrail.broker.records.fetch.FetchFixture.openAt;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.Routing;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.batch.Compression;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests reads at a broker whose follower knows less than the leader, or fails (P28, P29). */
class FollowerFetchTest extends LeaderAndFollower {
    private static final LogFailure STOPPED = LogFailure.of(LogError.NOT_LEADER, "stopped");

    private void write(String... values) {
        Batches.append(follower, Batches.of(Compression.NONE, values));
        Batches.append(leader, Batches.of(Compression.NONE, values));
    }

    /** Commits two records, of which the follower knows only the first to be committed. */
    private void writeWithLateMarks() {
        write("one");
        follower.holdCommits();
        write("two");
    }

    private Future<ReadResponse> readThatWaitsForTheFollower() {
        writeWithLateMarks();
        Future<ReadResponse> answer =
                LogServiceGrpc.newFutureStub(here.channel())
                        .read(ReadRequest.newBuilder().setTopic("a").build());
        FetchFixture.await("the read waits", () -> follower.listenerCount() == 1);
        return answer;
    }

    @Test
    void aSlotReportsNoLowerEndThanTheLeaderHadAtItsStart() {
        writeWithLateMarks();
        FetchReader reader = here.read(openAt("a", 0).setIncludeEnds(true).setEndOffset(2));
        assertThat(reader.opened().getHighWatermark()).isEqualTo(2);

        FetchResponse first = reader.next();
        assertThat(first.getNext().getOffset()).isEqualTo(1);
        assertThat(first.getHighWatermark()).isEqualTo(2);
        assertThat(first.getEnds().getStableOffset()).isEqualTo(2);

        follower.releaseCommits();
        assertThat(reader.batches(1).get(0).getNext().getOffset()).isEqualTo(2);
        reader.endsWithOk();
        assertThat(leader.traffic().servedBytes()).isZero();
    }

    @Test
    void theLatestOffsetIsTheLeaders() {
        writeWithLateMarks();
        assertThat(here.read(openAt("a", 0).clearStart()).opened().getNext().getOffset())
                .isEqualTo(2);
    }

    @Test
    void aReadWithoutWaitGetsAllAcknowledgedRecords() throws Exception {
        Future<ReadResponse> answer = readThatWaitsForTheFollower();
        follower.releaseCommits();

        assertThat(answer.get(30, TimeUnit.SECONDS).getRecordsCount()).isEqualTo(2);
        assertThat(leader.traffic().servedBytes()).isZero();
    }

    @Test
    void theLeaderAnswersAReadWhoseFollowerStops() throws Exception {
        Future<ReadResponse> answer = readThatWaitsForTheFollower();
        follower.end(STOPPED);

        assertThat(answer.get(30, TimeUnit.SECONDS).getRecordsCount()).isEqualTo(2);
    }

    @Test
    void onlyTheLeaderRefusesAnOffset() throws IOException {
        write("one");
        write("two");
        leader.log().advanceLogStart(1);
        follower.log().advanceLogStart(2);

        assertThat(here.read(openAt("a", 1)).batches(1).get(0).getNext().getOffset()).isEqualTo(2);
        assertThat(here.read(openAt("a", 0)).failure().metadata())
                .containsEntry("log_start_offset", "1");
    }

    @Test
    void theLeaderRefusesAPositionThatOnlyTheFollowerHas() {
        write("one");
        Batches.append(follower, Batches.of(Compression.NONE, "lost"));
        FetchOpen.Builder open = openAt("a", 2);
        open.getStartBuilder().getPositionBuilder().setLeaderEpoch(1);

        assertThat(here.read(open).failure().error()).isEqualTo(LogError.LOG_TRUNCATED);
    }

    @Test
    void aSlotKeepsItsPositionAndItsDebtWhenItMoves() {
        write("one", "two", "three");
        write("four");
        write("five");
        FetchReader reader = here.read(openAt("a", 0).setDemand(Demand.newBuilder().setRecords(1)));
        reader.batches(1);

        follower.end(STOPPED);
        assertThat(reader.next().hasOpened()).isFalse();
        reader.grant(0, Demand.newBuilder().setRecords(3));
        reader.halfClose();

        assertThat(reader.batches(1).get(0).getBatches(0).getBaseOffset()).isEqualTo(3);
        reader.endsWithOk();
    }

    @Test
    void aSlotDropsWhatItHasReadAfterTheFollowersEpoch() {
        write("one");
        follower.afterEachRead(() -> follower.end(STOPPED));

        here.read(openAt("a", 0)).batches(1);

        assertThat(follower.traffic().servedBytes()).isZero();
    }

    @Test
    void aSlotLeavesAFollowerWhoseDiskHangs() {
        CompletableFuture<Void> disk = new CompletableFuture<>();
        write("one");
        follower.afterEachRead(disk::join);
        try {
            assertThat(here.read(openAt("a", 0)).batches(1)).hasSize(1);
        } finally {
            disk.complete(null);
        }
    }

    @Test
    void readsAvoidAFollowerWhileItsDiskHangs() {
        CompletableFuture<Void> disk = new CompletableFuture<>();
        AtomicInteger diskReads = new AtomicInteger();
        ReadRequest request = ReadRequest.newBuilder().setTopic("a").build();
        write("one");
        follower.afterEachRead(() -> {
            diskReads.incrementAndGet();
            disk.join();
        });
        try {
            assertThat(here.blocking().read(request).getRecordsCount()).isOne();
            FetchFixture.await(
                    "a read hangs",
                    () ->
                            here.blocking().read(request).getRecordsCount() == 1
                                    && diskReads.get() > 0);
            assertThat(diskReads).hasValue(1);
        } finally {
            disk.complete(null);
        }

        FetchFixture.await(
                "the follower serves again",
                () ->
                        here.blocking().read(request).getRecordsCount() == 1
                                && follower.traffic().servedBytes() > 0);
    }

    @Test
    void aFollowerAnnouncesNewPartitionsInTheLeadersName() {
        FetchReader reader = here.read(openAt("a", 0));
        Opened first = reader.opened().getOpened();

        follower.setPartitionCount(2);

        assertThat(reader.opened().getOpened())
                .isEqualTo(first.toBuilder().setPartitionCount(2).build());
    }

    @Test
    void aFollowerServesADirectRequestOnlyIfThatAllowsItAndNeverForwardsIt() {
        write("one");
        FetchOpen.Builder direct = openAt("a", 0).setRouting(Routing.ROUTING_DIRECT_ONLY);
        assertThat(here.read(direct).failure().error()).isEqualTo(LogError.NOT_LEADER);
        FetchReader reader = here.read(direct.setAllowFollower(true));
        reader.batches(1);

        follower.end(STOPPED);

        assertThat(reader.failure().metadata()).containsEntry("leader_id", "3");
    }
}
