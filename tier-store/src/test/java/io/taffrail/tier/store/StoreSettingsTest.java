// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreSettingsTest {
    private static StoreSettings at(String location) {
        return new StoreSettings(location, Optional.empty(), Optional.empty(), Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({
        "s3://logs,''",
        "s3://logs/,''",
        "s3://logs/a,a/",
        "s3://logs/Eu/prod_1/,Eu/prod_1/"
    })
    void splitsABucketFromItsPrefix(String location, String prefix) {
        assertThat(at(location).bucket()).isEqualTo("logs");
        assertThat(at(location).prefix()).isEqualTo(prefix);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tier", "/mnt/a@b", "./s3/logs"})
    void takesAPathForADirectory(String location) {
        assertThat(at(location).isBucket()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                " ",
                "s3://",
                "s3:/logs",
                "s3:logs",
                "S3://logs",
                "gs://logs",
                "https://host/logs",
                "s3://logs//a",
                "s3://logs/../a",
                "s3://logs/a?b",
                "s3://id:hunter2@logs"
            })
    void rejectsOtherLocations(String location) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> at(location))
                .withMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "host:9000",
                "ftp://host",
                "http://",
                "http://host:99999",
                "http://host?a",
                "https://id:hunter2@host"
            })
    void rejectsOtherEndpoints(String endpoint) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> StoreSettings.parseEndpoint(endpoint))
                .withMessageNotContaining("hunter2");
    }
}
