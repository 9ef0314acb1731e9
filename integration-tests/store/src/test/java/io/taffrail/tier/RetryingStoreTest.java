// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.RetryingStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests which failures of a store are retried, and for how long. */
class RetryingStoreTest {
    private final SimulatedStore store = new SimulatedStore(new Random(1));
    private final SimulatedClock clock = new SimulatedClock();
    private final ObjectStore retrying =
            new RetryingStore(store, Duration.ofMinutes(1), clock, clock::advance);

    @Test
    void everyKindOfRequestOutlastsTransientErrors() throws IOException {
        store.failShare(0.3);
        for (int i = 0; i < 50; i++) {
            retrying.put("a/b", ObjectContent.of(new byte[] {7}));
            assertThat(retrying.get("a/b", 0, 1)).isEqualTo(retrying.getWhole("a/b", 1));
            assertThat(retrying.folders("")).containsExactly("a");
            retrying.delete("a/b");
            assertThat(retrying.list("a/", "")).isEmpty();
        }
    }

    @Test
    void missingObjectIsNotAskedForAgain() {
        assertThatThrownBy(() -> retrying.get("a", 0, 1)).hasMessageContaining("does not exist");
        assertThat(store.requests()).isEqualTo(1);
    }

    @Test
    void retriesEndWithTheReasonOfTheStore() {
        store.down(true);
        assertThatThrownBy(() -> retrying.folders("")).hasMessageContaining("is down");
        assertThat(store.requests()).isEqualTo(6);
    }

    @Test
    void retriesEndWhenTheirTimeIsOver() {
        store.down(true);
        ObjectStore slow =
                new RetryingStore(
                        store,
                        Duration.ofMinutes(1),
                        clock,
                        time -> clock.advance(Duration.ofSeconds(30)));
        assertThatThrownBy(() -> slow.folders("")).hasMessageContaining("is down");
        assertThat(store.requests()).isEqualTo(3);
    }
}
