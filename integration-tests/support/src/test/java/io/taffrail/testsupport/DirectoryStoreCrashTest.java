// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.tier.store.DirectoryStore;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the contract on the simulated disk, and cuts its power at every operation. */
final class DirectoryStoreCrashTest extends ObjectStoreContract {
    private static final Path ROOT = Path.of("/volume/tier");
    private static final List<String> KEYS = List.of("store-id", "t/0/a", "t/0/b", "t/1/a");

    @Override
    ObjectStore newStore() {
        return new DirectoryStore(new SimulatedDisk(1), ROOT);
    }

    @ParameterizedTest
    @EnumSource(PowerCut.class)
    void keepsFinishedPutsAndNoPartOfOthers(PowerCut cut) throws StoreException {
        List<String> finished = new ArrayList<>();
        for (int operation = 1; finished.size() < KEYS.size(); operation++) {
            finished.clear();
            SimulatedDisk disk = new SimulatedDisk(operation);
            disk.stopAt(operation, StopMode.BEFORE);
            store = new DirectoryStore(disk, ROOT);
            try {
                for (String key : KEYS) {
                    store.put(key, ObjectContent.of(SMALL));
                    finished.add(key);
                }
            } catch (StoreException e) {
                assertThat(e).hasCauseInstanceOf(PowerOffException.class);
            }
            disk.powerCut(cut);

            assertThat(keys("", "")).containsAll(finished).isSubsetOf(KEYS);
            for (String key : keys("", "")) {
                assertThat(store.getWhole(key, 100)).isEqualTo(ByteBuffer.wrap(SMALL));
            }
        }
    }

    @Test
    void leavesTheReserveToSmallObjects() throws StoreException {
        SimulatedDisk disk = new SimulatedDisk(1);
        disk.setCapacityBytes(4 << 20);
        store = new DirectoryStore(disk, ROOT).sparing(4 << 20);

        assertThatThrownBy(() -> store.put("large", ObjectContent.of(new byte[2 << 20])))
                .hasMessageContaining("disk.reserve.bytes");
        store.put("small", ObjectContent.of(SMALL));

        assertThat(store.list("", "")).hasSize(1);
    }
}
