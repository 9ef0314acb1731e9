// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.segment.TimestampType;
import io.taffrail.tier.UploadedLog.Written;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.read.NotLoadedException;
import io.taffrail.tier.read.TierTimestampSearch;
import io.taffrail.tier.read.TieredLogReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that readers get from a store what was appended to the log (S1, S9, S10). */
class HistoryTest {
    @ParameterizedTest
    @ValueSource(longs = 1)
    void readsAndSearchesAgreeWithTheAppendsAtEachLogStart(long seed) throws IOException {
        UploadedLog uploaded = new UploadedLog(seed, 1 << 10);
        while (uploaded.manifest.getNodesList().stream().filter(TierNode::getPage).count() < 2) {
            for (int i = 0; i < 100; i++) {
                uploaded.appendAnything();
            }
            uploaded.epoch += uploaded.random.nextInt(3);
            uploaded.upload();
            uploaded.log.advanceLogStart(uploaded.endOffset());
        }
        for (long start = 0;
                start < uploaded.endOffset();
                start += 1 + uploaded.random.nextInt(1_500)) {
            uploaded.startAt(start);
            for (boolean committedOnly : List.of(true, false)) {
                assertThat(uploaded.readAll(committedOnly))
                        .isEqualTo(uploaded.expected(committedOnly));
                checkSearches(uploaded, committedOnly);
            }
            uploaded.expected(false)
                    .forEach(record ->
                            assertThat(ManifestFormat.epochOf(uploaded.manifest, record.offset()))
                                    .hasValue(record.epoch()));
        }
    }

    private static void checkSearches(UploadedLog uploaded, boolean committedOnly)
            throws IOException {
        List<Written> expected = uploaded.expected(committedOnly);
        TierTimestampSearch search =
                new TierTimestampSearch(
                        uploaded.history(committedOnly),
                        uploaded.manifest.getLogStartOffset(),
                        TimestampType.CREATE);
        long highestMs = expected.stream().mapToLong(Written::timeMs).max().orElse(0);
        for (int i = 0; i < 20; i++) {
            long timeMs = uploaded.random.nextLong(highestMs + 10);
            long end = uploaded.random.nextLong(2 * uploaded.endOffset());
            assertThat(UploadedLog.loaded(() -> search.first(timeMs, end)))
                    .isEqualTo(first(expected, timeMs).filter(found -> found.offset() < end));
        }
        assertThat(UploadedLog.loaded(() -> search.highest(Long.MIN_VALUE)))
                .isEqualTo(first(expected, highestMs));
        assertThat(UploadedLog.loaded(() -> search.highest(highestMs + 1))).isEmpty();
    }

    private static Optional<TimedOffset> first(List<Written> records, long timeMs) {
        return records.stream()
                .filter(record -> record.timeMs() >= timeMs)
                .findFirst()
                .map(record -> new TimedOffset(record.offset(), record.timeMs(), record.epoch()));
    }

    @Test
    void highestTimeIgnoresDeletedRecordsAtEveryLogStart() throws IOException {
        UploadedLog uploaded = new UploadedLog(4, 1 << 10);
        for (int i = 0; i < 40; i++) {
            uploaded.append(20);
        }
        uploaded.upload();
        for (long start = 0; start < uploaded.endOffset(); start++) {
            uploaded.startAt(start);
            checkSearches(uploaded, true);
        }
    }

    private static UploadedLog large() throws IOException {
        UploadedLog uploaded = new UploadedLog(5, 12 << 20);
        while (uploaded.log.segmentCount() < 3) {
            uploaded.append(100_000);
        }
        uploaded.upload();
        return uploaded;
    }

    @Test
    void twoReadersCostOneRequestForEachChunkAndFooter() throws IOException {
        UploadedLog uploaded = large();
        long parts = 0;
        for (TierNode object : uploaded.manifest.getNodesList()) {
            parts += 1 + uploaded.objects.footer(object).getChunksCount();
        }
        long before = uploaded.store.requests();

        assertThat(uploaded.readAll(true)).isEqualTo(uploaded.expected(true));
        assertThat(uploaded.readAll(false)).isEqualTo(uploaded.expected(false));

        assertThat(parts).isGreaterThan(24);
        assertThat(uploaded.store.requests() - before).isEqualTo(parts);
    }

    @Test
    void onlyAReaderThatFinishesAChunkDownloadsAhead() throws IOException {
        UploadedLog uploaded = large();
        TieredLogReader history = uploaded.history(true);
        long before = uploaded.store.requests();

        UploadedLog.loaded(() -> history.read(0, 1));
        assertThat(uploaded.store.requests() - before).as("footer and chunk").isEqualTo(2);

        UploadedLog.loaded(() -> history.read(0, Integer.MAX_VALUE));
        assertThat(uploaded.store.requests() - before).isGreaterThan(10);
    }

    @Test
    void aReaderDownloadsManySmallObjectsAtATime() throws IOException {
        UploadedLog uploaded = new UploadedLog(7, 1 << 10);
        while (uploaded.log.segmentCount() <= 64) {
            uploaded.append(200);
        }
        uploaded.upload();
        List<Runnable> requests = new ArrayList<>();
        TieredLogReader history =
                new TieredLogReader(
                        uploaded.newCache(requests::add),
                        uploaded.objects,
                        uploaded.manifest,
                        true);

        int roundTrips = 0;
        for (long next = 0; next < history.endOffset(); ) {
            try {
                next = history.read(next, Integer.MAX_VALUE).nextOffset();
            } catch (NotLoadedException e) {
                roundTrips++;
                List<Runnable> together = List.copyOf(requests);
                requests.clear();
                together.forEach(Runnable::run);
            }
        }

        assertThat(roundTrips).isLessThanOrEqualTo(10);
    }

    @Test
    void estimateNeedsNoRequest() throws IOException {
        UploadedLog uploaded = large();
        uploaded.store.down(true);
        TierExtent first = uploaded.manifest.getNodes(0).getExtent();

        assertThat(uploaded.history(true).estimate(0))
                .isEqualTo(new TimedOffset(0, first.getFirstAppendTimeMs(), 0));
        assertThat(uploaded.history(true).estimate(first.getEndOffset() / 2).timestampMs())
                .isStrictlyBetween(first.getFirstAppendTimeMs(), first.getMaxAppendTimeMs());
    }

    @Test
    void proofCoversAMarkerInALaterSegment() throws IOException {
        UploadedLog uploaded = new UploadedLog(6, 1 << 10);
        uploaded.begin();
        while (uploaded.log.segmentCount() < 2) {
            uploaded.append(20);
        }
        uploaded.upload();
        assertThat(uploaded.endOffset()).as("the transaction is open").isZero();

        uploaded.end(false);
        uploaded.upload();
        assertThat(uploaded.pointer.proof().offset())
                .isEqualTo(uploaded.log.logEndOffset())
                .isGreaterThan(uploaded.endOffset());
        assertThat(uploaded.readAll(true))
                .isEqualTo(uploaded.expected(true))
                .hasSizeLessThan(uploaded.expected(false).size());

        while (uploaded.log.segmentCount() < 3) {
            uploaded.append(20);
        }
        uploaded.upload();
        assertThat(uploaded.pointer.proof().offset()).isEqualTo(uploaded.endOffset());
    }
}
