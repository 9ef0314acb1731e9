// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.bucket.OlderManifestRecords;
import io.taffrail.tier.bucket.PartitionSurvey;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.write.RestoredManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the survey and the restore of a backup that only adds files (S14). */
class OlderManifestsTest {
    private static final TierId NEXT = TierId.derivedFrom("next");

    private final UploadedLog uploaded = new UploadedLog(1, 1 << 10);
    private final SimulatedStore store = uploaded.store;
    private final Map<String, byte[]> backup = new TreeMap<>();

    OlderManifestsTest() throws IOException {}

    /** Uploads segments, and adds the store's files to the backup. Returns the manifest. */
    private TierManifest uploadAndBackUp(int segments) throws IOException {
        int wanted = uploaded.log.segmentCount() + segments;
        while (uploaded.log.segmentCount() < wanted) {
            uploaded.append(200);
        }
        uploaded.upload();
        for (String key : store.keys()) {
            backup.put(key, store.getWhole(key, 1 << 20).array());
        }
        return uploaded.manifest;
    }

    private void trimAndPutBack(long offset) throws IOException {
        uploaded.startAt(offset);
        assertThat(older(uploaded.tier)).isEmpty();
        for (Map.Entry<String, byte[]> file : backup.entrySet()) {
            store.put(file.getKey(), ObjectContent.of(file.getValue()));
        }
    }

    private PartitionSurvey.Result survey(TopicTier tier) throws IOException {
        return PartitionSurvey.run(uploaded.objects, tier.lineageOf(0));
    }

    private Optional<OlderManifestRecords> older(TopicTier tier) throws IOException {
        return survey(tier).older();
    }

    private TierManifest restore(TopicTier place) throws IOException {
        TierState state =
                RestoredManifest.write(
                        uploaded.objects, UploadedLog.topic(place), survey(uploaded.tier), 1);
        return uploaded.objects.manifest(state.uploaded().orElseThrow());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300})
    void surveyNamesTheRecordsBeforeATrimInsideAnObjectOrAPage(int segments) throws IOException {
        TierManifest before = uploadAndBackUp(segments);
        long start = uploaded.endOffset() * 2 / 3;
        trimAndPutBack(start);

        OlderManifestRecords older = older(uploaded.tier).orElseThrow();

        assertThat(older.manifest()).isEqualTo(ObjectKey.of(before));
        assertThat(List.of(older.fromOffset(), older.endOffset())).containsExactly(0L, start);
    }

    @Test
    void surveyNamesOnlyRecordsWhoseObjectsArePresent() throws IOException {
        for (int i = 0; i < 20; i++) {
            uploadAndBackUp(1);
        }
        TierManifest before = uploadAndBackUp(2);
        trimAndPutBack(uploaded.endOffset());

        for (int i = 0; i < 20; i++) {
            store.delete(uploaded.objects.keyOf(before.getNodes(i)).toString());
        }
        store.put(
                uploaded.objects.keyOf(before.getNodes(20)).toString(),
                ObjectContent.of(new byte[1]));
        assertThat(older(uploaded.tier).orElseThrow().fromOffset())
                .isEqualTo(before.getNodes(21).getExtent().getFirstOffset());

        store.delete(uploaded.objects.keyOf(before.getNodes(21)).toString());
        assertThat(older(uploaded.tier)).isEmpty();
    }

    @Test
    void olderManifestsWithTheSameRecordsAreNoFinding() throws IOException {
        uploadAndBackUp(2);
        uploaded.startAt(1);
        backup.clear();
        uploadAndBackUp(1);
        uploadAndBackUp(1);
        trimAndPutBack(1);

        assertThat(older(uploaded.tier)).isEmpty();
    }

    @Test
    void aNotedDeletionShowsAtOnceThatNoLeaderIsAboutToDeleteThem() throws IOException {
        uploadAndBackUp(2);
        trimAndPutBack(uploaded.endOffset());
        long nowMs = uploaded.clock.wallMs();
        assertThat(older(uploaded.tier).orElseThrow().mayBeExpiring(nowMs)).isTrue();
        assertThat(older(uploaded.tier).orElseThrow().mayBeExpiring(nowMs + 60_000)).isFalse();

        TierManifest.Builder noted =
                uploaded.manifest.toBuilder().setClearedOffset(uploaded.endOffset());
        noted.setName(TierTranslator.toProto(uploaded.nextName()));
        var _ = uploaded.objects.put(noted.build());
        assertThat(older(uploaded.tier).orElseThrow().mayBeExpiring(nowMs)).isFalse();
    }

    @Test
    void theAdviceBringsAllRecordsBack() throws IOException {
        uploadAndBackUp(3);
        long start = uploaded.endOffset();
        uploadAndBackUp(2);
        trimAndPutBack(start);
        ObjectKey named = older(uploaded.tier).orElseThrow().manifest();

        List<ObjectKey> manifests = new ArrayList<>();
        uploaded.objects.forEachKey(
                ObjectKey.Kind.MANIFEST.folderIn(uploaded.tier.tierId(), 0), manifests::add);
        for (ObjectKey later : manifests.subList(manifests.indexOf(named) + 1, manifests.size())) {
            store.delete(later.toString());
        }

        TierManifest intact = survey(uploaded.tier).intact();
        assertThat(intact.getLogStartOffset()).isZero();
        assertThat(intact.getEnd().getOffset()).isEqualTo(uploaded.endOffset());
    }

    @Test
    void aTakeOverKeepsTheOlderRecordsAndItsTierStillNamesThem() throws IOException {
        TierManifest before = uploadAndBackUp(3);
        trimAndPutBack(before.getNodes(2).getExtent().getFirstOffset());
        TopicTier place = uploaded.tier.succeededBy(NEXT, 1, true, Optional.of(NEXT));

        assertThat(Sweeps.run(uploaded.objects, place, restore(place))).isEmpty();

        assertThat(store.keys()).containsAll(backup.keySet());
        assertThat(
                        OlderManifestRecords.warnings("orders", older(place).stream().toList())
                                .toString())
                .contains(ObjectKey.of(before).toString(), "taken-over");
    }

    @Test
    void aRehearsalIsNotComparedWithTheOriginal() throws IOException {
        uploadAndBackUp(2);
        TopicTier place = uploaded.tier.succeededBy(NEXT, 1, false, Optional.of(NEXT));
        TierManifest restored = restore(place);
        TierManifest.Builder trimmed = restored.toBuilder().setLogStartOffset(1);
        store.delete(ObjectKey.of(restored).toString());
        trimmed.getNameBuilder().setCounter(1);
        assertThat(uploaded.objects.put(trimmed.build()).manifest().tierId()).isEqualTo(NEXT);

        assertThat(older(place)).isEmpty();
    }
}
