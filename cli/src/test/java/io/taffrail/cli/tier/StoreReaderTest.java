// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.store.StoreException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests what the {@code tier} commands share. */
class StoreReaderTest {
    @Test
    void retriesATransientError() throws StoreException {
        AtomicBoolean hasFailed = new AtomicBoolean();
        SimulatedStore store =
                new SimulatedStore(
                        new Random(0) {
                            private static final long serialVersionUID = 1;

                            @Override
                            public double nextDouble() {
                                return hasFailed.getAndSet(true) ? 0.9 : 0;
                            }
                        });
        store.failShare(0.5); // with these numbers, only the first request

        try (StoreReader reader = new StoreReader(store)) {
            assertThat(reader.contents().readable()).isEmpty();
        }
        assertThat(hasFailed).isTrue();
    }
}
