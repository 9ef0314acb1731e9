// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.LostRange;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StorageMethodTest {
    @Test
    void theLastRangeCoversThoseThatAreLeftOut() {
        assertThat(
                        StorageMethod.limited(
                                Stream.iterate(90, at -> at > 0, at -> at - 2)
                                        .map(at -> range(at, at + 1, "/log/" + at))))
                .hasSize(10)
                .startsWith(range(2, 3, "/log/2"))
                .endsWith(range(20, 91, "/log"));
    }

    private static LostRange range(long from, long end, String kept) {
        return LostRange.newBuilder()
                .setFromOffset(from)
                .setEndOffset(end)
                .setKeptPath(kept)
                .build();
    }
}
