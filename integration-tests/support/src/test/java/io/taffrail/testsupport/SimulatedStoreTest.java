// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.SimulatedStore.Request;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreException.Kind;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SimulatedStoreTest extends ObjectStoreContract {
    private final SimulatedStore simulated = new SimulatedStore(new Random(1));

    @Override
    ObjectStore newStore() {
        simulated.pageObjects(2);
        return simulated;
    }

    @Test
    void losesKeepsOrDelaysAFailedPut() {
        simulated.failShare(1);
        for (int i = 0; i < 30; i++) {
            String key = "k" + i;
            assertFails(Kind.UNAVAILABLE, () -> put(key));
        }
        int kept = simulated.keys().size();
        int late = simulated.finishLatePuts();

        assertThat(kept).isPositive();
        assertThat(late).isPositive();
        assertThat(simulated.keys()).hasSize(kept + late).hasSizeLessThan(30);
    }

    @Test
    void snapshotHasNoPassingFaults() throws StoreException {
        put("a");
        simulated.damageShare(1);
        assertThat(store.getWhole("a", 100)).isNotEqualTo(ByteBuffer.wrap(SMALL));
        simulated.down(true);
        assertFails(Kind.UNAVAILABLE, () -> store.getWhole("a", 100));

        assertThat(simulated.snapshot().getWhole("a", 100)).isEqualTo(ByteBuffer.wrap(SMALL));
        assertThat(simulated.requests(Request.GET)).isEqualTo(2);
        simulated.flipBit("a", 7);
        assertThat(simulated.snapshot().getWhole("a", 100).mismatch(ByteBuffer.wrap(SMALL)))
                .isEqualTo(7);
    }
}
