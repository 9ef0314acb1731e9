// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.FileSystem;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreSettingsTest {
    private static StoreSettings at(String location) {
        return new StoreSettings(location, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /**
     * An interrupt stands in for the deadline of 20 s, which {@link StoreRequestThreadsTest}
     * covers.
     */
    @Test
    void aCallerCanStopWaitingForADirectoryThatHangs() throws Exception {
        CompletableFuture<Void> hangs = new CompletableFuture<>();
        CompletableFuture<Void> mended = new CompletableFuture<>();
        FileSystem deadMount =
                (FileSystem)
                        Proxy.newProxyInstance(
                                FileSystem.class.getClassLoader(),
                                new Class<?>[] {FileSystem.class},
                                (proxy, method, arguments) -> {
                                    hangs.complete(null);
                                    mended.join(); // ignores interrupts, as NFS does
                                    throw new IOException("stale file handle");
                                });
        try (ObjectStore store = at("/mnt/tier").open(deadMount)) {
            FutureTask<?> read = new FutureTask<>(() -> store.get("a", 0, 1));
            Thread caller = new Thread(read);
            caller.start();
            hangs.get(10, TimeUnit.SECONDS);

            caller.interrupt();

            assertThatThrownBy(() -> read.get(10, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(StoreException.class)
                    .hasMessageContaining("cannot read /mnt/tier/a");
        } finally {
            mended.complete(null);
        }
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
