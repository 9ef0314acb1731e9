// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuantityTest {
    @ParameterizedTest
    @CsvSource({
        "BYTES, -1, -1",
        "BYTES, 3 B, 3",
        "BYTES, 3k, 3000",
        "BYTES, 3KB, 3000",
        "BYTES, 3TB, 3000000000000",
        "BYTES, 1.5Gi, 1610612736",
        "BYTES, 1TiB, 1099511627776",
        "MILLISECONDS, 2 min, 120000",
        "MILLISECONDS, 2w, 1209600000",
        "SECONDS, 2000ms, 2",
        "SECONDS, 1.5h, 5400"
    })
    void readsAValue(Quantity quantity, String text, long value) {
        assertThat(quantity.parse(text)).isEqualTo(value);
    }

    @ParameterizedTest
    @CsvSource({
        "BYTES, 512m",
        "BYTES, 5Mb",
        "BYTES, 1.000",
        "BYTES, 0.5B",
        "BYTES, 5MB/s",
        "BYTES, -1B",
        "BYTES, 9999999TiB",
        "BYTES_PER_SECOND, 5MB/h",
        "PER_SECOND, 5kB",
        "MILLISECONDS, 1M",
        "SECONDS, 1500ms"
    })
    void neitherGuessesNorRounds(Quantity quantity, String text) {
        assertThatThrownBy(() -> quantity.parse(text)).isInstanceOf(IllegalArgumentException.class);
    }
}
