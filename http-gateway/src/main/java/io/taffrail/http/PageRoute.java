// SPDX-License-Identifier: Apache-2.0
package io.taffrail.http;

import static io.taffrail.http.Parameter.LIMIT;
import static io.taffrail.http.Parameter.TO;
import static io.taffrail.http.Parameter.WAIT;

import io.grpc.CallOptions;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.model.LogError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Future;

/**
 * Answers with one page of records. The page is complete when it is full, or when it has all that
 * the partitions had at its start. An empty one may first wait for new records.
 */
final class PageRoute {
    static final int DEFAULT_RECORDS = 1_000;
    static final int MAX_RECORDS = 10_000;

    /** Size from which a page is full. */
    static final int FULL_BYTES = 1 << 20;

    /** Time for which a page with records waits for the next ones, which exist. */
    private static final long LINGER_MS = 250;

    /** Time, beyond the wait, after which a page fails if it could not get its first record. */
    private static final long PATIENCE_MS = 30_000;

    private final Request request;
    private final Exchange exchange;
    private final ReadTerms terms;
    private final Pages pages;
    private final TopicRead read;
    private final int limit;
    private final int waitMs;
    private final OptionalLong toOffset;
    private final Optional<Long> toTimeMs;
    private final List<ConsumeResponse> early = new ArrayList<>(); // before the ends are known

    /** Exclusive ends of the partitions that have not reached them. Null until they are known. */
    private Map<Integer, Long> ends;

    /** Partitions' high watermarks, which are above their ends while a transaction is open. */
    private final Map<Integer, Long> highWatermarks = new HashMap<>();

    private boolean hasWaited;
    private boolean lingers;

    PageRoute(Request request) {
        request.refuseTogether(TO, WAIT);
        this.request = request;
        this.exchange = request.exchange();
        this.terms = ReadTerms.of(request, Optional.empty());
        this.pages = new Pages(terms);
        this.read = new TopicRead(request, CallOptions.DEFAULT, this::onResponse);
        this.limit =
                request.number(LIMIT, 1, MAX_RECORDS).map(Long::intValue).orElse(DEFAULT_RECORDS);
        this.waitMs = request.waitMs();
        this.hasWaited = waitMs == 0;
        Optional<String> to = request.text(TO);
        this.toOffset = to.map(ReadTerms::offset).orElse(OptionalLong.empty());
        this.toTimeMs =
                to.filter(_ -> toOffset.isEmpty())
                        .map(time -> ReadTerms.timeMs(request, TO, time, ""));
    }

    void start() {
        exchange.onFailure(failure -> exchange.respond(terms.advised(failure), false));
        read.start(
                ConsumeOpen.newBuilder()
                        .setReader(terms.reader())
                        .setMaxUncommittedRecords(limit)
                        .setMaxUncommittedBytes(2 * FULL_BYTES));
        if (!hasWaited) {
            after(waitMs, this::onWaited);
        }
        after(waitMs + PATIENCE_MS, this::giveUp);
    }

    private void after(long delayMs, Runnable step) {
        Future<?> timer = exchange.later(delayMs, step);
        exchange.whenOver(() -> timer.cancel(false));
    }

    private void onWaited() {
        hasWaited = true;
        proceed();
    }

    private void giveUp() {
        throw HttpFailure.of(
                LogError.LEADER_UNKNOWN, "the partitions have not sent their records in time");
    }

    private void onResponse(ConsumeResponse response) {
        if (response.hasChanges()) {
            boolean isFirst = pages.positions().isEmpty();
            pages.assign(response.getChanges());
            if (isFirst) {
                for (GroupPosition end : response.getChanges().getEndsList()) {
                    highWatermarks.put(end.getPartition(), end.getPosition().getOffset());
                }
                findEnds();
            }
        } else if (response.hasNext() && ends == null) {
            early.add(response);
            read.hold(early.stream().mapToLong(ConsumeResponse::getSerializedSize).sum());
        } else if (response.hasNext()) {
            add(response);
            proceed();
        }
    }

    /** Asks where the readable records end, because a page does not wait for a transaction. */
    private void findEnds() {
        ListOffsetsRequest.Builder queries = ListOffsetsRequest.newBuilder();
        for (int partition : pages.positions().keySet()) {
            OffsetQuery.Builder query =
                    OffsetQuery.newBuilder()
                            .setTopic(terms.topic())
                            .setTopicId(pages.topicId())
                            .setPartition(partition);
            queries.addQueries(query.setAnchor(Anchor.ANCHOR_LATEST));
            toTimeMs.ifPresent(timeMs -> queries.addQueries(query.setTimestampMs(timeMs)));
        }
        UnaryCall.startWithoutBody(
                request, LogServiceGrpc.getListOffsetsMethod(), queries.build(), this::onEnds);
    }

    private void onEnds(ListOffsetsResponse response) {
        ends = new HashMap<>();
        for (OffsetResult result : response.getResultsList()) {
            if (result.hasError()) {
                throw HttpFailure.of(result.getError());
            }
            if (result.hasPosition()) {
                long end =
                        Math.min(result.getPosition().getOffset(), toOffset.orElse(Long.MAX_VALUE));
                ends.merge(result.getPartition(), end, Math::min);
                if (result.hasTimestampMs() || toOffset.equals(OptionalLong.of(end))) {
                    highWatermarks.remove(result.getPartition()); // the client wants no more
                }
            }
        }
        for (int partition : List.copyOf(ends.keySet())) {
            if (pages.offset(partition) >= ends.get(partition)) {
                onEndReached(partition);
            }
        }
        early.forEach(this::add);
        early.clear();
        proceed();
    }

    private void add(ConsumeResponse response) {
        int partition = response.getNext().getPartition();
        if (isFull() || (request.has(TO) && !ends.containsKey(partition))) {
            return;
        }
        long end = ends.getOrDefault(partition, Long.MAX_VALUE);
        boolean isCut = pages.add(response, request.has(TO) ? end : Long.MAX_VALUE, limit);
        if (isCut || pages.offset(partition) >= end) {
            onEndReached(partition);
        }
        read.hold(pages.heapBytes());
    }

    /** With {@code to}, the later records of a partition must not use up the stream's window. */
    private void onEndReached(int partition) {
        ends.remove(partition);
        if (request.has(TO)) {
            read.send(
                    ConsumeRequest.newBuilder()
                            .addPaused(
                                    GroupPosition.newBuilder()
                                            .setTopic(terms.topic())
                                            .setTopicId(pages.topicId())
                                            .setPartition(partition)
                                            .setPosition(pages.positions().get(partition))));
        }
    }

    private boolean isFull() {
        return pages.recordCount() == limit || pages.heapBytes() >= FULL_BYTES;
    }

    private void proceed() {
        if (ends == null) {
            return;
        }
        boolean hasRecords = pages.recordCount() > 0;
        if (isFull() || (ends.isEmpty() && (hasRecords || hasWaited))) {
            answer();
        } else if (hasRecords && !lingers) {
            lingers = true;
            after(LINGER_MS, this::answer);
        }
    }

    /**
     * Acknowledged records may wait behind an open transaction, and the client has yet to get them.
     */
    private boolean isCaughtUp() {
        return ends.isEmpty()
                && highWatermarks.entrySet().stream()
                        .allMatch(end -> pages.offset(end.getKey()) >= end.getValue());
    }

    private void answer() {
        Json.Writing caughtUp = json -> json.writeBooleanField("caughtUp", isCaughtUp());
        var _ =
                exchange.respond(
                        200, exchange.fill(out -> pages.turn(out, pages.token(), caughtUp)));
    }
}
