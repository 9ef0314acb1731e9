// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.bucket.PartitionSurvey;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.RestoredManifest;
import io.taffrail.tier.write.TierDeletion;
import io.taffrail.tier.write.TierDeletion.State;
import io.taffrail.tier.write.TierRemoval;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests who may delete the objects of a tier, and when a deletion stops (S7, S14). */
class TierDeletionTest {
    private static final TierId NEXT = TierId.derivedFrom("next");
    private static final TierId OTHER = TierId.derivedFrom("other");

    private final UploadedLog uploaded = new UploadedLog(1, 1 << 10);
    private final SimulatedStore store = uploaded.store;
    private final TierId tierId = uploaded.tier.tierId();
    private final SimulatedStore backup;

    TierDeletionTest() throws IOException {
        while (uploaded.log.segmentCount() < 6) {
            uploaded.append(200);
        }
        uploaded.upload();
        store.pageObjects(2);
        backup = store.snapshot();
    }

    /** Returns the deletion as a broker has it after a restart. */
    private TierDeletion deletion() {
        return new TierDeletion(store, tierId, 1);
    }

    private static State finish(TierDeletion deletion) throws IOException {
        State state;
        do {
            state = deletion.step();
        } while (state == State.DELETING);
        return state;
    }

    private void putBack(List<String> keys) throws IOException {
        for (String key : keys) {
            store.put(key, ObjectContent.of(backup.getWhole(key, 1 << 20).array()));
        }
    }

    /** Returns the store with an action before each PUT. */
    private ObjectStore beforePuts(Callable<?> action) {
        return (ObjectStore)
                Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {ObjectStore.class},
                        (proxy, method, arguments) -> {
                            if (method.getName().equals("put")) {
                                action.call();
                            }
                            return method.invoke(store, arguments);
                        });
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6})
    void brokerKeepsWhatIsPutBackAtAnyStep(int steps) throws IOException {
        for (int i = 0; i < steps; i++) {
            deletion().step();
        }
        putBack(backup.keys());

        assertThat(finish(deletion())).isEqualTo(State.KEPT);
        assertThat(store.keys()).containsAll(backup.keys());
        assertThat(finish(new TierDeletion(store, tierId, 2)))
                .as("a second retirement")
                .isEqualTo(State.EMPTIED);
    }

    @Test
    void brokerDeletesALateUploadButNoSingleObjectOfABackup() throws IOException {
        finish(deletion());
        store.put(
                new ObjectKey(ObjectKey.Kind.DATA, 0, uploaded.nextName()).toString(),
                ObjectContent.of(new byte[1]));
        assertThat(finish(deletion())).isEqualTo(State.EMPTIED);

        for (String key : backup.keys()) {
            putBack(List.of(key));
            assertThat(deletion().look()).contains(State.KEPT);
            store.delete(key);
        }
        deletion().end();
        assertThat(store.keys()).isEmpty();
    }

    @Test
    void brokerNoticesThatTheWholeStoreWasRolledBack() throws IOException {
        TierDeletion deletion = deletion();
        finish(deletion);
        store.delete(store.keys().get(0));
        putBack(backup.keys());

        assertThat(finish(deletion)).isEqualTo(State.KEPT);
    }

    @Test
    void brokerKeepsAManifestThatReturnsToATierThatWasTakenOver() throws IOException {
        String manifest = ObjectKey.of(uploaded.manifest).toString();
        store.delete(manifest);
        finish(deletion());
        putBack(List.of(manifest));

        assertThat(finish(deletion())).isEqualTo(State.KEPT);
    }

    @Test
    void brokerEmptiesAStoreThatIsFull() throws IOException {
        TierDeletion deletion =
                new TierDeletion(
                        beforePuts(() -> {
                            throw new StoreException(StoreException.Kind.REFUSED, "full");
                        }),
                        tierId,
                        1);

        assertThat(finish(deletion)).isEqualTo(State.EMPTIED);
        putBack(backup.keys());
        assertThat(finish(deletion)).isEqualTo(State.KEPT);
    }

    @Test
    void onlyOneOfTwoClaimsAtOnceHolds() throws IOException {
        ObjectStore overtaken = beforePuts(() -> TakeOverMarker.claim(store, tierId, OTHER));

        assertThat(TakeOverMarker.claim(overtaken, tierId, NEXT)).contains(OTHER);
        assertThat(TakeOverMarker.claim(store, tierId, NEXT)).contains(OTHER);
        assertThat(TakeOverMarker.claim(store, tierId, OTHER)).isEmpty();
        assertThat(TakeOverMarker.successorsOf(store, tierId)).containsExactly(OTHER);
    }

    @Test
    void formerOwnerDeletesNothingThatItHasPassedOn() throws IOException {
        assertThat(TakeOverMarker.claim(store, tierId, NEXT)).isEmpty();
        assertThatThrownBy(() -> Sweeps.run(uploaded.objects, uploaded.tier, uploaded.manifest))
                .hasMessageContaining("has taken over");
        assertThat(TakeOverMarker.isOfAnotherCluster(store, tierId, Set.of(tierId, NEXT)))
                .isFalse();

        assertThat(TakeOverMarker.claim(store, NEXT, OTHER)).isEmpty();

        assertThat(TakeOverMarker.isOfAnotherCluster(store, tierId, Set.of(tierId, NEXT))).isTrue();
    }

    private TierRemoval removal(TierId id) throws IOException {
        return TierRemoval.plan(store, new TierCatalog(store, Runnable::run).contents().join(), id);
    }

    @Test
    void removalOfARehearsalOrAFailedClaimLeavesTheOriginal() throws IOException {
        TopicTier place = uploaded.tier.succeededBy(NEXT, 1, false, Optional.of(NEXT));
        var _ =
                RestoredManifest.write(
                        uploaded.objects,
                        UploadedLog.topic(place),
                        PartitionSurvey.run(uploaded.objects, List.of(tierId)),
                        1);
        assertThat(TakeOverMarker.claim(store, tierId, OTHER)).isEmpty();
        assertThat(removal(tierId).dependents()).containsExactlyInAnyOrder(NEXT, OTHER);

        for (TierId id : List.of(NEXT, OTHER)) {
            assertThat(removal(id).hasHistory()).isFalse();
            TierRemoval.run(store, id, removal(id).claimed());
        }

        assertThat(store.keys()).isEqualTo(backup.keys());
        assertThat(removal(tierId).hasHistory()).isTrue();
    }

    @Test
    void brokerKeepsAManifestThatReturnsToATierThatAnOlderVersionHasEmptied() throws IOException {
        TierRemoval.run(store, tierId, List.of());
        finish(deletion());
        putBack(List.of(ObjectKey.of(uploaded.manifest).toString()));

        assertThat(finish(deletion())).isEqualTo(State.KEPT);
    }

    @Test
    void brokerReportsARecordThatTheStoreRefusesAndStoresItLater() throws IOException {
        AtomicBoolean refuses = new AtomicBoolean(true);
        TierDeletion deletion =
                new TierDeletion(
                        beforePuts(() -> {
                            if (refuses.get()) {
                                throw new StoreException(StoreException.Kind.REFUSED, "denied");
                            }
                            return null;
                        }),
                        tierId,
                        1);
        deletion.step();
        assertThat(deletion.saveFailure()).contains("denied");
        assertThat(deletion.isRecorded()).isFalse();

        refuses.set(false);
        deletion.step();

        assertThat(deletion.saveFailure()).isEmpty();
        assertThat(deletion().look()).contains(State.DELETING);
    }
}
