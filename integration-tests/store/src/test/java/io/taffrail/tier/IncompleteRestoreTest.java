// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.logstore.LogExport;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.bucket.PartitionCheck;
import io.taffrail.tier.bucket.PartitionSurvey;
import io.taffrail.tier.bucket.StoredTopic;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.bucket.TierWithoutManifests;
import io.taffrail.tier.format.ManifestFormat;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.write.ObjectUpload;
import io.taffrail.tier.write.RestoredManifest;
import io.taffrail.tier.write.SegmentUpload;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a restore from a store that lacks objects counts the loss, and keeps all the rest
 * (S14).
 */
class IncompleteRestoreTest {
    private static final TierId NEXT = TierId.derivedFrom("next");

    private final UploadedLog uploaded = new UploadedLog(1, 1 << 10);
    private final SimulatedStore store = uploaded.store;
    private final TopicTier place = uploaded.tier.succeededBy(NEXT, 1, true, Optional.of(NEXT));
    private final List<TierExtent> lost = new ArrayList<>();

    IncompleteRestoreTest() throws IOException {
        store.pageObjects(50);
        upload(5);
    }

    private void upload(int segments) throws IOException {
        int wanted = uploaded.log.segmentCount() + segments;
        while (uploaded.log.segmentCount() < wanted) {
            uploaded.epoch += uploaded.random.nextInt(2);
            uploaded.append(200);
        }
        uploaded.upload();
    }

    private String lose(TierNode object) throws IOException {
        String key = uploaded.objects.keyOf(object).toString();
        store.delete(key);
        lost.add(object.getExtent());
        return key;
    }

    private PartitionSurvey.Result survey(TopicTier tier) throws IOException {
        return PartitionSurvey.run(uploaded.objects, tier.lineageOf(0));
    }

    /** Restores and sweeps the partition, and checks the counts and what a reader gets. */
    private TierManifest assertRestoresTheRest() throws IOException {
        List<UploadedLog.Written> rest = new ArrayList<>(uploaded.expected(true));
        for (TierExtent gap : lost) {
            rest.removeIf(each ->
                    each.offset() >= gap.getFirstOffset() && each.offset() < gap.getEndOffset());
        }
        PartitionSurvey.Result survey = survey(uploaded.tier);
        assertThat(survey.loss().orElseThrow().offsets())
                .isEqualTo(uploaded.expected(true).size() - rest.size());

        TierState state =
                RestoredManifest.write(uploaded.objects, UploadedLog.topic(place), survey, 1);
        TierManifest restored = uploaded.objects.manifest(state.uploaded().orElseThrow());
        assertThat(Sweeps.run(uploaded.objects, place, restored)).isEmpty();

        uploaded.manifest = restored;
        assertThat(uploaded.readAll(true))
                .isEqualTo(rest)
                .allMatch(each ->
                        ManifestFormat.epochOf(restored, each.offset())
                                .equals(OptionalInt.of(each.epoch())));
        assertThat(state.uploadedEndOffset() - state.logStartOffset() - survey.skippedOffsets())
                .isEqualTo(rest.size());
        assertThat(PartitionCheck.run(store, place, 0).findings()).isEmpty();
        assertThat(survey(place).loss()).isEmpty();
        assertThat(survey(place).skippedOffsets()).isEqualTo(survey.skippedOffsets());
        return restored;
    }

    static IntStream subsets() {
        return IntStream.range(1, 1 << 5);
    }

    @ParameterizedTest
    @MethodSource("subsets")
    void restoreKeepsTheRestOfAnyMissingOrShortObjects(int subset) throws IOException {
        for (int i = 0; i < 5; i++) {
            if ((subset & (1 << i)) != 0) {
                String key = lose(uploaded.manifest.getNodes(i));
                if (subset % 3 == 0) {
                    store.put(key, ObjectContent.of(new byte[100]));
                }
            }
        }
        assertRestoresTheRest();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restoreFindsAHoleInAPage(boolean losesThePageToo) throws IOException {
        upload(260);
        TierNode page =
                uploaded.manifest.getNodesList().stream()
                        .filter(TierNode::getPage)
                        .findFirst()
                        .orElseThrow();
        lose(uploaded.objects.page(page).get(7));
        if (losesThePageToo) {
            store.delete(uploaded.objects.keyOf(page).toString());
        }
        assertRestoresTheRest();
    }

    @Test
    void restoreRebuildsALostManifestDespiteFailedAttempts() throws IOException {
        TierManifest before = uploaded.manifest;
        upload(1);
        store.delete(ObjectKey.of(uploaded.manifest).toString());
        uploaded.manifest = before; // as if the commit had failed
        upload(2);
        TierManifest original = uploaded.manifest;
        store.delete(ObjectKey.of(original).toString());

        assertThat(assertRestoresTheRest().getNodesList()).isEqualTo(original.getNodesList());
    }

    @Test
    void twoObjectsAfterTheManifestShowThatItIsOld() throws IOException {
        TierManifest old = uploaded.manifest;
        upload(1);
        var _ = uploaded.objects.put(old);
        store.delete(ObjectKey.of(uploaded.manifest).toString());
        assertThat(survey(uploaded.tier).loss()).isEmpty();

        upload(1);
        store.delete(ObjectKey.of(uploaded.manifest).toString());
        assertRestoresTheRest();
    }

    @Test
    void sweepKeepsAnObjectThatArrivesAfterTheRestore() throws IOException {
        String key = lose(uploaded.manifest.getNodes(4));
        TierManifest restored = assertRestoresTheRest();
        store.put(key, ObjectContent.of(new byte[1]));

        assertThat(Sweeps.run(uploaded.objects, place, restored)).isEmpty();

        assertThat(store.keys()).contains(key);

        TierManifest expired =
                restored.toBuilder()
                        .clearNodes()
                        .setLogStartOffset(restored.getEnd().getOffset())
                        .build();
        assertThat(Sweeps.run(uploaded.objects, place, expired)).isEmpty();
        assertThat(store.keys()).doesNotContain(key);
    }

    @Test
    void objectsOfOneUnfinishedUploadAreNoLoss() throws IOException {
        for (int i = 0; i < 20; i++) {
            uploaded.append(10_000);
        }
        List<LogExport.SegmentFacts> segments = new LogExport(uploaded.log).segments();
        long end = segments.get(segments.size() - 1).baseOffset();
        uploaded.log.advanceHighWatermark(end);
        ObjectUpload.Plan plan =
                new ObjectUpload.Plan(
                        uploaded.endOffset(),
                        end,
                        uploaded.log.visibility(end).aborted(),
                        new OffsetAndEpoch(end, uploaded.epoch));

        assertThat(
                        new SegmentUpload(uploaded.log, plan, true)
                                .run(uploaded.objects, uploaded::nextName))
                .hasSizeGreaterThan(2);

        assertThat(survey(uploaded.tier).loss()).isEmpty();
    }

    @Test
    void tierWithoutAnyManifestGetsAnIdThatFitsItsEntries() throws IOException {
        store.delete(ObjectKey.of(uploaded.manifest).toString());

        StoredTopic topic =
                TierWithoutManifests.describe(
                                new TierCatalog(store, Runnable::run),
                                uploaded.tier.tierId(),
                                "orders")
                        .join()
                        .orElseThrow();
        TopicTier next = topic.tier().succeededBy(NEXT, 1, true, Optional.of(NEXT));
        var _ =
                RestoredManifest.write(
                        uploaded.objects, UploadedLog.topic(next), survey(topic.tier()), 1);

        assertThat(PartitionCheck.run(store, next, 0))
                .isEqualTo(new PartitionCheck.Result(0, 5, uploaded.pointer.bytes(), List.of()));
    }

    @Test
    void surveyKnowsWhichLocalRecordsTheStoreLacks() throws IOException {
        lose(uploaded.manifest.getNodes(2));
        TierExtent hole = lost.get(0);
        PartitionSurvey.Result survey = survey(uploaded.tier);

        assertThat(survey.lacksAny(0, hole.getFirstOffset())).isFalse();
        assertThat(survey.lacksAny(0, hole.getFirstOffset() + 1)).isTrue();
        assertThat(survey.lacksAny(hole.getEndOffset() - 1, uploaded.endOffset())).isTrue();
        assertThat(survey.lacksAny(hole.getEndOffset(), uploaded.endOffset())).isFalse();
    }
}
