// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.records;

import com.google.common.util.concurrent.RateLimiter;
import io.taffrail.api.v1.Isolation;
import io.taffrail.kafka.cluster.GatewayFetchSlot;
import io.taffrail.kafka.cluster.GatewayFetchStream;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.convert.FetchedBatchConverter;
import io.taffrail.kafka.protocol.convert.FetchedRecordBuffers;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import io.taffrail.kafka.protocol.session.UnreadableBatches;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.PlainText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetch: waits until the connection's fetch stream from the cluster has buffered enough records of
 * the requested partitions, or the wait is over, and answers with them. It declines Kafka's fetch
 * sessions, so each request names all its partitions.
 */
public final class FetchHandler {
    private static final Logger LOG = LoggerFactory.getLogger(FetchHandler.class);
    private static final RateLimiter LOG_LINES = RateLimiter.create(0.1);
    private static final int MAX_RESPONSE_BYTES = 4 << 20;
    private static final int LONGEST_WAIT_MS = 20_000;

    /**
     * Time that a request without records waits for the state of its partitions, even if the client
     * asks for less.
     */
    private static final int SETTLING_MS = 2_000;

    private static final short FIRST_VERSION_WITH_ZSTD = 10;

    /**
     * Older clients wait at a gap. kafka-go and kafka-python 2.0 take a marker for a record, and
     * kafka-go returns to offset 1 after an empty batch.
     */
    private static final short FIRST_VERSION_THAT_SKIPS_GAPS = 11;

    private final FetchRequestData request;
    private final KafkaCall call;
    private final GatewayFetchStream reads;
    private final List<GatewayFetchStream.WantedPartition> wishes;
    private final CompletableFuture<FetchResponseData> answer = new CompletableFuture<>();
    private List<GatewayFetchSlot> slots = List.of();
    private Future<?> timer; // null until the request waits
    private boolean endsAreFresh;
    private boolean waitIsOver;
    private boolean checkIsDue;
    private long sentBytes;

    private FetchHandler(FetchRequestData request, KafkaCall call) {
        this.request = request;
        this.call = call;
        this.reads = call.session.reads();
        Map<KafkaPartition, GatewayFetchStream.WantedPartition> byPartition = new LinkedHashMap<>();
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition each : topic.partitions()) {
                KafkaPartition partition = new KafkaPartition(topic.topic(), each.partition());
                byPartition.put(
                        partition,
                        new GatewayFetchStream.WantedPartition(
                                partition,
                                each.fetchOffset(),
                                each.currentLeaderEpoch(),
                                each.partitionMaxBytes(),
                                IsolationLevels.of(request.isolationLevel()),
                                call.version() >= FIRST_VERSION_WITH_ZSTD));
            }
        }
        this.wishes = List.copyOf(byPartition.values());
    }

    public static CompletableFuture<FetchResponseData> answer(
            FetchRequestData request, KafkaCall call) {
        if (request.sessionEpoch() > 0) {
            return CompletableFuture.completedFuture(
                    new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
        }
        return new FetchHandler(request, call).begin();
    }

    private CompletableFuture<FetchResponseData> begin() {
        slots = reads.begin(wishes, this::changed);
        timer =
                call.session
                        .thread()
                        .schedule(
                                this::endWait,
                                Math.min(request.maxWaitMs(), LONGEST_WAIT_MS),
                                TimeUnit.MILLISECONDS);
        var _ =
                reads.refreshEnds()
                        .thenRun(() -> {
                            endsAreFresh = true;
                            check();
                        });
        check();
        return answer;
    }

    /** Checks once for all responses that have arrived together. */
    private void changed() {
        if (!checkIsDue) {
            checkIsDue = true;
            call.session.thread().execute(this::check);
        }
    }

    private void endWait() {
        waitIsOver = true;
        timer = call.session.thread().schedule(this::respond, SETTLING_MS, TimeUnit.MILLISECONDS);
        check();
    }

    private void check() {
        checkIsDue = false;
        if (answer.isDone() || call.isAbandoned()) {
            return;
        }
        reads.readOn();
        if (!endsAreFresh) {
            return;
        }
        long bytes = slots.stream().mapToLong(GatewayFetchSlot::bufferedBytes).sum();
        boolean isEnough =
                bytes > 0
                        && (waitIsOver
                                || bytes >= Math.min(request.minBytes(), MAX_RESPONSE_BYTES / 2)
                                || slots.stream().anyMatch(GatewayFetchSlot::isFull));
        // A failure that passes is reported after the wait, because the client would repeat its
        // request at once.
        boolean hasFailed =
                IntStream.range(0, slots.size())
                        .anyMatch(i ->
                                isFenced(i)
                                        || slots.get(i)
                                                .failure()
                                                .filter(failure ->
                                                        failure.error()
                                                                == LogError.OFFSET_OUT_OF_RANGE)
                                                .isPresent());
        if (isEnough
                || call.caller().pace().waitMs() > 0
                || slots.stream().anyMatch(slot -> gapToSend(slot).isPresent())
                || hasFailed
                || ((waitIsOver || request.minBytes() <= 0)
                        && slots.stream().allMatch(GatewayFetchSlot::isSettled))) {
            respond();
        }
    }

    /**
     * Returns whether the client must first check that the new leader has its position (KIP-320).
     */
    private boolean isFenced(int index) {
        int known = wishes.get(index).leaderEpoch();
        return known >= 0 && known < slots.get(index).leaderEpoch().orElse(known);
    }

    /**
     * Repeats a gap only after the wait, because KafkaJS does not pass an empty batch, and asks
     * again at once.
     */
    private Optional<GatewayFetchSlot.Gap> gapToSend(GatewayFetchSlot slot) {
        return slot.gap()
                .filter(gap ->
                        call.version() >= FIRST_VERSION_THAT_SKIPS_GAPS
                                && (gap.isNew() || waitIsOver || request.minBytes() <= 0));
    }

    private void respond() {
        if (answer.isDone() || call.isAbandoned()) {
            return;
        }
        timer.cancel(false);
        FetchResponseData response = new FetchResponseData();
        List<FetchableTopicResponse> topics = response.responses();

        for (int i = 0; i < slots.size(); i++) {
            String topic = wishes.get(i).partition().topic();
            if (topics.isEmpty() || !topics.get(topics.size() - 1).topic().equals(topic)) {
                topics.add(new FetchableTopicResponse().setTopic(topic));
            }

            topics.get(topics.size() - 1).partitions().add(partition(i));
        }

        reads.finish();
        answer.complete(response);
    }

    private PartitionData partition(int index) {
        GatewayFetchSlot slot = slots.get(index);
        GatewayFetchStream.WantedPartition wish = wishes.get(index);
        PartitionData data =
                new PartitionData()
                        .setPartitionIndex(wish.partition().number())
                        .setHighWatermark(slot.highWatermark())
                        .setLastStableOffset(slot.stableOffset())
                        .setLogStartOffset(slot.logStartOffset())
                        .setAbortedTransactions(
                                wish.isolation() == Isolation.ISOLATION_READ_COMMITTED
                                        ? List.of()
                                        : null)
                        .setRecords(FetchedRecordBuffers.NONE);
        if (isFenced(index) || slot.failure().isPresent()) {
            Errors error =
                    slot.failure()
                            .map(failure -> errorOf(wish, failure))
                            .orElse(Errors.FENCED_LEADER_EPOCH);
            reads.drop(slot);
            return data.setErrorCode(error.code());
        }
        Optional<GatewayFetchSlot.Gap> gap = gapToSend(slot);
        if (gap.isPresent()) {
            slot.onGapSent();
            return data.setRecords(
                    new FetchedRecordBuffers(List.of(FetchedBatchConverter.of(gap.get()))));
        }
        // The first records may exceed the limit, or a large batch would stop the client.
        long maxBytes =
                Math.min(
                        wish.maxBytes(),
                        Math.min(request.maxBytes(), MAX_RESPONSE_BYTES) - sentBytes);
        FetchedRecordBuffers records =
                new FetchedRecordBuffers(reads.take(slot, maxBytes, sentBytes == 0));
        call.holdRecords(records.sizeInBytes());
        sentBytes += records.sizeInBytes();
        return data.setRecords(records);
    }

    private Errors errorOf(GatewayFetchStream.WantedPartition wish, LogFailure failure) {
        if (failure.error() == LogError.BATCH_TOO_LARGE) {
            call.session
                    .services
                    .unreadable()
                    .add(wish.partition(), failure.message(), System.nanoTime());
        }
        if (failure.error() == LogError.BATCH_TOO_LARGE
                && LOG_LINES.tryAcquire()) { // the response has no room for a message
            LOG.warn(
                    "a consumer cannot read partition {} of {}: {}. {}",
                    wish.partition().number(),
                    PlainText.line(wish.partition().topic()),
                    failure.message(),
                    UnreadableBatches.REMEDY);
        }
        if (failure.error() == LogError.CORRUPT_LOG && LOG_LINES.tryAcquire()) {
            LOG.warn(
                    "a consumer waits at damaged records in partition {} of {}: {}. See 'taffrail cluster health'",
                    wish.partition().number(),
                    PlainText.line(wish.partition().topic()),
                    failure.message());
        }
        if (failure.error() == LogError.READ_FAILED && LOG_LINES.tryAcquire()) {
            LOG.warn(
                    "a consumer waits, because partition {} of {} cannot be read: {}. See 'taffrail cluster health'",
                    wish.partition().number(),
                    PlainText.line(wish.partition().topic()),
                    PlainText.line(failure.message()));
        }
        return KafkaRefusalLog.logged(
                KafkaErrors.ofRead(failure),
                "a read of topic " + wish.partition().topic(),
                failure);
    }
}
