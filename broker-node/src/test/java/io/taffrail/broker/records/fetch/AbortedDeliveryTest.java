// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import static io.taffrail.broker.records.fetch.FetchFixture.openAt;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.Delivery;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.PartitionEnds;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.logstore.AppendResult;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.testsupport.TestImages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that no form of delivery has aborted or open records (T10, T11). */
class AbortedDeliveryTest {
    private static final long ABORTED = WriterIds.of(1, 0, 1);
    private static final long COMMITTED = WriterIds.of(1, 0, 2);
    private static final long OPEN = WriterIds.of(1, 0, 3);
    private static final long STABLE_OFFSET = 11;
    private static final List<String> VISIBLE =
            List.of("2:plain", "3:plain", "6:committed", "7:committed");

    private FetchFixture fixture;
    private FakePartitionLeader leader;

    @BeforeEach
    void start(@TempDir Path directory) {
        fixture = new FetchFixture(directory);
        leader = fixture.lead("a");
    }

    @AfterEach
    void stop() {
        fixture.close();
    }

    /** Writes aborted batches first, between the others, and last. */
    private void write(Compression codec) throws IOException {
        append(codec, ABORTED, 0, "aborted", "aborted");
        Batches.append(leader, Batches.of(codec, "plain", "plain"));
        append(codec, ABORTED, 2, "aborted", "aborted");
        append(codec, COMMITTED, 0, "committed", "committed");
        mark(COMMITTED, new ConfirmedShare(2, 7, 1));
        append(codec, ABORTED, 4, "aborted");
        mark(ABORTED, ConfirmedShare.NONE);
        append(codec, OPEN, 0, "open");
    }

    private void append(Compression codec, long writer, int sequence, String... values) {
        RecordBatchBuilder builder = new RecordBatchBuilder(codec).producer(writer, 0, sequence);
        for (String value : values) {
            builder.append(1_000, null, value.getBytes(UTF_8), List.of());
        }
        Batches.append(leader, builder.build());
    }

    private void mark(long writer, ConfirmedShare share) throws IOException {
        assertThat(leader.log().appendMarker(new TransactionId(writer, 0), share, 1))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private List<FetchResponse> readAll(FetchOpen.Builder open) {
        FetchReader reader = fixture.read(open);
        List<FetchResponse> answers = new ArrayList<>();
        do {
            answers.add(reader.next());
        } while (answers.get(answers.size() - 1).getNext().getOffset() < STABLE_OFFSET);
        assertThat(answers).extracting(FetchResponse::getHighWatermark).containsOnly(STABLE_OFFSET);
        return answers;
    }

    private static List<String> texts(Stream<ConsumedRecord> records) {
        return records.map(record -> record.getOffset() + ":" + record.getValue().toStringUtf8())
                .toList();
    }

    private List<String> last(int count) {
        ReadRequest.Builder request = ReadRequest.newBuilder().setTopic("a");
        request.getStartBuilder().setLastRecords(count);
        return texts(fixture.blocking().read(request.build()).getRecordsList().stream());
    }

    @Test
    void theLastRecordsAreThoseThatAReaderGets() throws IOException {
        write(Compression.GZIP);

        for (int count = 0; count <= STABLE_OFFSET + 1; count++) {
            assertThat(last(count))
                    .isEqualTo(
                            VISIBLE.subList(Math.max(0, VISIBLE.size() - count), VISIBLE.size()));
        }
    }

    @Test
    void eachOffsetBeyondTheCountedRecordsStandsForOne() throws IOException {
        String[] values = new String[LastRecordsSearch.MAX_RECORDS + 5];
        Arrays.fill(values, "v");
        append(Compression.NONE, COMMITTED, 0, values);
        mark(COMMITTED, new ConfirmedShare(values.length, values.length - 1, 1));
        append(Compression.NONE, OPEN, 0, "open");

        assertThat(last(LastRecordsSearch.MAX_RECORDS + 2)).startsWith("3:v");
    }

    @Test
    void aReadStartsAgainIfCompactionRemovesItsAbortedRanges() throws IOException {
        leader.log().reconfigure(LogConfig.DEFAULT.withSegmentBytes(1_024));
        append(Compression.NONE, ABORTED, 0, "aborted");
        mark(ABORTED, ConfirmedShare.NONE);
        Batches.appendEach(leader, "plain", "x".repeat(900));
        leader.log().reconfigure(leader.log().config().withCompaction(Duration.ZERO));
        assertThat(leader.log().visibility(4).aborted().size()).as("ranges in memory").isZero();
        leader.afterEachRead(() -> {
            try {
                var _ = new LogCompactor(leader.log(), 1 << 10).run(0, 0);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });

        FetchReader reader = fixture.read(openAt("a", 0));

        reader.opened();
        assertThat(Batches.records(reader.next())).containsExactly("2:plain");
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void batchesThatAreEncodedAgain(Compression codec) throws IOException {
        write(codec);

        for (int start = 0; start < 2; start++) {
            for (int responseBytes : List.of(0, 1)) {
                List<FetchResponse> answers =
                        readAll(
                                openAt("a", start)
                                        .setMaxResponseBytes(responseBytes)
                                        .addAcceptCompressionValue(Compression.NONE.id()));

                assertThat(Batches.records(answers)).isEqualTo(VISIBLE);
                assertThat(answers)
                        .flatExtracting(FetchResponse::getBatchesList)
                        .extracting(RecordBatch::getCompressionValue)
                        .containsOnly(Compression.NONE.id());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void singleRecords(Compression codec) throws IOException {
        write(codec);

        for (int start = 0; start < 2; start++) {
            for (int responseBytes : List.of(0, 1)) {
                List<FetchResponse> answers =
                        readAll(
                                openAt("a", start)
                                        .setMaxResponseBytes(responseBytes)
                                        .setDelivery(Delivery.DELIVERY_RECORDS));

                assertThat(
                                texts(
                                        answers.stream()
                                                .flatMap(answer ->
                                                        answer.getRecordsList().stream())))
                        .isEqualTo(VISIBLE);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void readOfOneRecordAtATime(Compression codec) throws IOException {
        write(codec);
        ReadRequest.Builder request = ReadRequest.newBuilder().setTopic("a").setMaxRecords(1);
        request.getStartBuilder().getPositionBuilder().setOffset(0);
        List<ConsumedRecord> records = new ArrayList<>();

        for (int calls = 0; calls < STABLE_OFFSET; calls++) {
            ReadResponse answer = fixture.blocking().read(request.build());
            records.addAll(answer.getRecordsList());
            request.getStartBuilder().setPosition(answer.getNext());
        }

        assertThat(texts(records.stream())).isEqualTo(VISIBLE);
        assertThat(request.getStart().getPosition().getOffset()).isEqualTo(STABLE_OFFSET);
    }

    @ParameterizedTest
    @EnumSource(names = {"ISOLATION_READ_COMMITTED", "ISOLATION_READ_UNCOMMITTED"})
    void aForwardedSlotReportsBothEndsAsTheyMove(Isolation isolation, @TempDir Path other)
            throws IOException {
        write(Compression.NONE);
        try (FetchFixture forwarder = new FetchFixture(other)) {
            forwarder.partitions().put("a", 0, fixture.asSeenElsewhere(leader));
            forwarder.cluster().apply(TestImages.topic("a", leader.partition().topicId(), 1, 3));
            FetchReader reader =
                    forwarder.read(
                            openAt("a", STABLE_OFFSET)
                                    .setIsolation(isolation)
                                    .setIncludeEnds(true));
            PartitionEnds ends = reader.opened().getEnds();
            assertThat(ends.getHighWatermark()).isEqualTo(STABLE_OFFSET + 1);
            Batches.appendEach(leader, "behind the open one");
            while (ends.getHighWatermark() < STABLE_OFFSET + 2) {
                ends = reader.next().getEnds();
                assertThat(ends.getStableOffset()).isEqualTo(STABLE_OFFSET);
            }
        }
    }
}
