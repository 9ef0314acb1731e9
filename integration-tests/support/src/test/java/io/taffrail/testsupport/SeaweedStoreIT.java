// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testsupport.SimulatedStore.Request;
import io.taffrail.tier.store.AccessKey;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.store.StoreException.Kind;
import io.taffrail.tier.store.StoreSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract on a real server of S3's protocol, and tests its refusals and the relay. */
@Tag("tier")
final class SeaweedStoreIT extends ObjectStoreContract {
    private static Seaweed seaweed;

    private final String prefix = "tests/" + UUID.randomUUID();

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        seaweed = Seaweed.start(folder);
    }

    @AfterAll
    static void stop() {
        if (seaweed != null) {
            seaweed.close();
        }
    }

    @Override
    ObjectStore newStore() {
        return seaweed.open(prefix);
    }

    private ObjectStore as(AccessKey key) {
        return Seaweed.storeSettings(seaweed.endpoint(), prefix).open(new NioFileSystem(), key);
    }

    private static void assertPutsAreRefused(ObjectStore refused, String advice) {
        for (byte[] bytes : List.of(SMALL, LARGE)) {
            assertFails(Kind.REFUSED, () -> refused.put("b", ObjectContent.of(bytes)))
                    .hasMessageContaining(advice);
        }
    }

    @Test
    void listsMoreThanOnePage() throws StoreException {
        String[] keys =
                IntStream.range(0, 1_100)
                        .mapToObj(i -> "t/" + i % 12 + "/" + i)
                        .sorted()
                        .toArray(String[]::new);
        put(keys);
        assertThat(store.list("t/", "")).hasSize(1_000);
        assertThat(keys("t/", "")).containsExactly(keys);
        assertThat(keys("", "")).containsExactly(keys);
        assertThat(store.folders("t/")).hasSize(12);
        put("u/0/a");
        assertThat(store.folders("")).containsExactly("t", "u");

        for (String key : keys) {
            store.delete(key);
        }
        assertThat(keys("", "")).containsExactly("u/0/a");
    }

    @Test
    void namesAWrongKeyOrSecret() {
        try (ObjectStore wrongId = as(new AccessKey("stranger", "x"));
                ObjectStore wrongSecret = as(new AccessKey(Seaweed.WRITER.id(), "x"))) {
            assertPutsAreRefused(wrongId, "AWS_ACCESS_KEY_ID");
            assertPutsAreRefused(wrongSecret, "AWS_SECRET_ACCESS_KEY");
        }
    }

    @Test
    void namesAMissingPermission() throws StoreException {
        put("a");
        try (ObjectStore reader = as(Seaweed.READER)) {
            assertThat(reader.getWhole("a", 100)).isEqualTo(ByteBuffer.wrap(SMALL));
            assertThat(reader.list("", "")).hasSize(1);
            assertPutsAreRefused(reader, "s3:PutObject");
            assertFails(Kind.REFUSED, () -> reader.delete("a"))
                    .hasMessageContaining("s3:DeleteObject");
        }
    }

    @Test
    void takesAMissingBucketForNoMissingObject() {
        StoreSettings settings =
                new StoreSettings(
                        "s3://misspelt",
                        Optional.of(seaweed.endpoint()),
                        Optional.of(Seaweed.REGION),
                        Optional.empty());
        try (ObjectStore wrong = settings.open(new NioFileSystem(), Seaweed.WRITER)) {
            assertFails(Kind.REFUSED, () -> wrong.get("a", 0, 1))
                    .hasMessageContaining("the bucket misspelt does not exist");
            assertFails(Kind.REFUSED, () -> wrong.list("", ""));
            assertPutsAreRefused(wrong, "misspelt");
        }
    }

    @Test
    void continuesAfterAPauseAndARestart() throws Exception {
        store.put("a", ObjectContent.of(LARGE));
        FutureTask<ByteBuffer> get = new FutureTask<>(() -> store.get("a", 0, 1));
        seaweed.pause();
        try {
            new Thread(get).start();
            assertThatThrownBy(() -> get.get(300, TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
        } finally {
            seaweed.resume();
        }
        assertThat(get.get()).isEqualTo(ByteBuffer.wrap(LARGE, 0, 1));

        seaweed.stop();
        try {
            assertFails(Kind.UNAVAILABLE, () -> store.get("a", 0, 1));
        } finally {
            seaweed.restart();
        }
        assertThat(store.getWhole("a", LARGE.length)).isEqualTo(ByteBuffer.wrap(LARGE));
    }

    @Test
    void relayCountsDelaysRefusesAndDamages() throws IOException {
        try (StoreRelay relay = StoreRelay.start(seaweed.endpoint());
                ObjectStore relayed =
                        Seaweed.storeSettings(relay.endpoint(), prefix)
                                .open(new NioFileSystem(), Seaweed.WRITER)) {
            relayed.put("a", ObjectContent.of(LARGE));
            relayed.delete("b");
            assertThat(relayed.list("", "")).hasSize(1);
            assertThat(relayed.getWhole("a", LARGE.length)).isEqualTo(ByteBuffer.wrap(LARGE));
            assertThat(Request.values()).allMatch(kind -> relay.requests(kind) == 1);
            assertThat(relay.uploadedBytes()).isEqualTo(LARGE.length);

            relay.slowDown(true);
            assertFails(Kind.UNAVAILABLE, () -> relayed.get("a", 0, 1))
                    .hasMessageContaining("SlowDown");
            assertFails(Kind.UNAVAILABLE, () -> relayed.put("b", ObjectContent.of(LARGE)))
                    .hasMessageContaining("503");
            relay.slowDown(false);
            relay.down(true);
            assertFails(Kind.UNAVAILABLE, () -> relayed.get("a", 0, 1));
            relay.down(false);

            relay.damageGets(true);
            relay.delay(Duration.ofMillis(100));
            long start = System.nanoTime();
            assertThat(relayed.get("a", 0, 1000).mismatch(ByteBuffer.wrap(LARGE, 0, 1000)))
                    .isEqualTo(500);
            assertThat(Duration.ofNanos(System.nanoTime() - start).toMillis())
                    .isGreaterThanOrEqualTo(100);
        }
    }
}
