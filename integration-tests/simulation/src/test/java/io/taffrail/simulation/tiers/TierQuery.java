// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.StoredRecord;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Requests of a client about the uploaded records of one partition, with the checks of their
 * answers (invariant 1). For one request.
 */
final class TierQuery {
    private static final int RECORDS = 30;

    private final SimCluster cluster;
    private final SimDoor door;
    private final PartitionEntry entry;
    private final String topic;
    private final UploadedLog log;
    private final long uploadedEnd; // before the request, so every broker that may answer has these
    private final long localStart; // lowest of all replicas
    private final LongConsumer done;

    /**
     * @param done receives the offset after the answer's records, or -1 if it has none
     */
    TierQuery(SimCluster cluster, SimDoor door, PartitionEntry entry, LongConsumer done) {
        this.cluster = cluster;
        this.door = door;
        this.entry = entry;
        this.done = done;
        this.topic = SimTiers.of(cluster).invariants().nameOf(entry);
        this.log = SimTiers.of(cluster).invariants().logOf(entry);
        this.uploadedEnd = log.endOffset();
        this.localStart =
                cluster.brokers().stream()
                        .flatMap(broker -> broker.log(entry).stream())
                        .mapToLong(PartitionLog::logStartOffset)
                        .min()
                        .orElse(0);
    }

    /** Sends a random request about an uploaded record. */
    void askAbout(StoredRecord record) {
        long timeMs = record.timestampMs();
        switch (cluster.world().random().nextInt(10)) {
            case 0 ->
                    read(
                            StartPosition.newBuilder().setTimestampMs(timeMs),
                            Long.MAX_VALUE,
                            first -> checkTime(timeMs, first));
            case 1 ->
                    read(
                            StartPosition.newBuilder()
                                    .setLastRecords(uploadedEnd - record.offset()),
                            Long.MAX_VALUE,
                            first -> {});
            case 2 ->
                    list(
                            OffsetQuery.newBuilder().setTimestampMs(timeMs),
                            found -> checkTime(timeMs, found.getPosition().getOffset()));
            case 3 ->
                    list(
                            OffsetQuery.newBuilder().setOffset(record.offset()),
                            found -> checkOffset(record, found));
            case 4 ->
                    list(
                            OffsetQuery.newBuilder().setEndOfEpoch(record.leaderEpoch()),
                            found -> checkEpoch(record, found.getPosition()));
            case 5 ->
                    list(
                            OffsetQuery.newBuilder().setHighestTimestamp(true),
                            found ->
                                    requireNone(
                                            "a higher time than " + found,
                                            uploadedEnd,
                                            each -> each.timestampMs() > found.getTimestampMs()));
            case 6 ->
                    list(
                            OffsetQuery.newBuilder().setAnchor(Anchor.ANCHOR_EARLIEST),
                            found ->
                                    require(
                                            found.getPosition().getOffset() <= log.startOffset(),
                                            "the earliest offset is " + found));
            default -> readFrom(record.offset());
        }
    }

    /** Reads from an offset, with the epoch of the record before it. */
    void readFrom(long offset) {
        Position.Builder position = Position.newBuilder().setOffset(offset);
        Optional<StoredRecord> before = log.at(offset - 1);
        before.ifPresent(record -> position.setLeaderEpoch(record.leaderEpoch()));
        read(
                StartPosition.newBuilder().setPosition(position),
                offset,
                first -> {
                    if (before.isPresent()
                            && log.at(localStart)
                                    .filter(oldest ->
                                            oldest.leaderEpoch() > before.get().leaderEpoch())
                                    .isPresent()) {
                        SimTiers.of(cluster).count(TierEffect.FORGOTTEN_EPOCH);
                    }
                });
    }

    /**
     * @param offset first offset, or {@code Long.MAX_VALUE} if the broker finds it
     */
    private void read(StartPosition.Builder start, long offset, LongConsumer onFirstRecord) {
        ReadRequest request =
                ReadRequest.newBuilder()
                        .setTopic(topic)
                        .setTopicId(entry.topicId().toString())
                        .setPartition(entry.partition())
                        .setStart(start)
                        .setMaxRecords(RECORDS)
                        .setLeaderEpoch(entry.leaderEpoch())
                        .build();
        door.<ReadResponse>call(
                channel -> LogServiceGrpc.newFutureStub(channel).read(request),
                response -> {
                    List<ConsumedRecord> records = response.getRecordsList();
                    if (!records.isEmpty()) {
                        onFirstRecord.accept(records.get(0).getOffset());
                    }
                    checkRecords(
                            records.isEmpty()
                                    ? offset
                                    : Math.min(offset, records.get(0).getOffset()),
                            response);
                    done.accept(response.getNext().getOffset());
                },
                failure -> failed(failure, offset));
    }

    private void list(OffsetQuery.Builder query, Consumer<OffsetResult> check) {
        ListOffsetsRequest request =
                ListOffsetsRequest.newBuilder()
                        .addQueries(
                                query.setTopic(topic)
                                        .setTopicId(entry.topicId().toString())
                                        .setPartition(entry.partition())
                                        .setLeaderEpoch(entry.leaderEpoch()))
                        .build();
        door.<ListOffsetsResponse>call(
                channel -> LogServiceGrpc.newFutureStub(channel).listOffsets(request),
                response -> {
                    OffsetResult result = response.getResults(0);
                    if (result.hasError()) {
                        failed(
                                StatusTranslator.fromStatus(result.getError()),
                                query.hasOffset() ? query.getOffset() : Long.MAX_VALUE);
                        return;
                    }
                    check.accept(result);
                    done.accept(-1);
                },
                failure -> failed(failure, Long.MAX_VALUE));
    }

    private void checkRecords(long from, ReadResponse response) {
        long end = Math.min(uploadedEnd, response.getNext().getOffset());
        long start =
                Math.max(from, log.startOffset()); // deleted records may never have been uploaded
        List<String> expected =
                log.between(start, end)
                        .filter(StoredRecord::isVisible)
                        .map(each ->
                                describe(
                                        each.offset(),
                                        each.leaderEpoch(),
                                        each.timestampMs(),
                                        each.value().orElseThrow()))
                        .toList();
        List<String> found =
                response.getRecordsList().stream()
                        .filter(each -> start <= each.getOffset() && each.getOffset() < end)
                        .map(each ->
                                describe(
                                        each.getOffset(),
                                        each.getLeaderEpoch(),
                                        each.getTimestampMs(),
                                        each.getValue().toStringUtf8()))
                        .toList();
        if (!found.equals(expected)) {
            require(false, "expected %s, read %s".formatted(expected, found));
        }
        if (!found.isEmpty() && start < localStart) {
            SimTiers.of(cluster).count(TierEffect.REMOTE_READ);
        }
    }

    private static String describe(long offset, int epoch, long timeMs, String value) {
        return offset + "/" + epoch + "/" + timeMs + "=" + value;
    }

    private void checkTime(long timeMs, long found) {
        String answer = "offset %d for the time %d".formatted(found, timeMs);
        requireNone("a record before " + answer, found, each -> each.timestampMs() >= timeMs);
        require(
                found >= uploadedEnd
                        || found <= log.startOffset()
                        || log.at(found)
                                .filter(each -> each.isVisible() && each.timestampMs() >= timeMs)
                                .isPresent(),
                "no such record at " + answer);
        if (found < localStart) {
            SimTiers.of(cluster).count(TierEffect.REMOTE_SEARCH);
        }
    }

    private void checkOffset(StoredRecord asked, OffsetResult found) {
        require(
                !asked.isVisible()
                        || asked.offset() < log.startOffset()
                        || (found.getPosition().getOffset() == asked.offset()
                                && found.getTimestampMs() == asked.timestampMs()),
                "expected %s, found %s".formatted(asked, found));
    }

    private void checkEpoch(StoredRecord asked, Position found) {
        if (asked.offset() < log.startOffset()) {
            return;
        }
        OptionalLong end =
                log.between(asked.offset(), uploadedEnd)
                        .filter(each -> each.leaderEpoch() > asked.leaderEpoch())
                        .mapToLong(StoredRecord::offset)
                        .findFirst();
        require(
                found.getLeaderEpoch() == asked.leaderEpoch()
                        && (end.isPresent()
                                ? found.getOffset() == end.getAsLong()
                                : found.getOffset() >= uploadedEnd),
                "epoch %d ends at %s, but the answer is %s"
                        .formatted(asked.leaderEpoch(), end, found));
    }

    private void requireNone(String what, long below, Predicate<StoredRecord> which) {
        log.between(log.startOffset(), Math.min(below, uploadedEnd))
                .filter(StoredRecord::isVisible)
                .filter(which)
                .findFirst()
                .ifPresent(record -> require(false, what + ": " + record));
    }

    /** Accepts only errors that let no reader skip a record (S9, S11). */
    private void failed(Optional<LogFailure> failure, long offset) {
        failure.ifPresent(found -> {
            switch (found.error()) {
                // A search may find a record that is deleted before it is read.
                case OFFSET_OUT_OF_RANGE, LOG_TRUNCATED ->
                        require(
                                offset < log.startOffset() || offset > uploadedEnd,
                                "at offset " + offset + ": " + found);
                // The same damage in two downloads looks like a damaged object.
                case CORRUPT_LOG ->
                        require(
                                !found.message().contains("object store")
                                        || (found.message().contains("checksum")
                                                && SimTiers.of(cluster).bucket().damagedDownloads()
                                                        > 1),
                                found.toString());
                case READ_FAILED -> SimTiers.of(cluster).count(TierEffect.FAILED_READ);
                default -> {}
            }
        });
        done.accept(-1);
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            SimTiers.of(cluster)
                    .invariants()
                    .violated(
                            "1: a reader of %s-%d, with the offsets %d to %d uploaded: %s"
                                    .formatted(
                                            topic,
                                            entry.partition(),
                                            log.startOffset(),
                                            uploadedEnd,
                                            otherwise));
        }
    }
}
